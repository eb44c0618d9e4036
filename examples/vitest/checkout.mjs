// Stands for your application: it confirms every order.
import { createServer } from 'node:http';

const version = process.env.VERSION;
const stopping = new AbortController();

createServer((request, response) => {
  const isOrder = request.method === 'POST' && request.url === '/orders';
  // Clients with an open connection move to another pod before this one ends.
  if (stopping.signal.aborted) response.setHeader('connection', 'close');
  request.resume().on('end', () => response.writeHead(isOrder ? 201 : 404).end(version));
}).listen(8080, () => console.log(`checkout ${version} takes orders`));

// kube-proxy needs a moment to take a terminating pod out of its Service.
process.on('SIGTERM', () => {
  console.log(`checkout ${version} stops in 10 s`);
  stopping.abort();
  setTimeout(() => process.exit(), 10_000);
});
