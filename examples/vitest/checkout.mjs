// Stands for your application: it confirms every order.
import { createServer } from 'node:http';

createServer((request, response) => {
  const isOrder = request.method === 'POST' && request.url === '/orders';
  request.resume().on('end', () => response.writeHead(isOrder ? 201 : 404).end());
}).listen(8080);
process.on('SIGTERM', () => process.exit());
