// Makes a process of Node.js on Linux look like one on macOS: no /proc, no abstract sockets. See like-macos.ts.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { Server } from 'node:net';

Object.defineProperty(process, 'platform', { value: 'darwin' });
const hidden = (path) => (String(path).startsWith('/proc') ? `/nowhere${path}` : path);
for (const owner of [fs, fs.promises]) {
  for (const name of Object.keys(owner).filter((one) =>
    /^(read(File|dir|link)|exists|open|stat|access)(Sync)?$/.test(one),
  )) {
    const original = owner[name];
    owner[name] = Object.assign((path, ...rest) => original(hidden(path), ...rest), original);
  }
}
const { listen } = Server.prototype;
Server.prototype.listen = function (place, ...rest) {
  if (String(place).startsWith('\0')) throw new Error('macOS has no abstract sockets');
  return listen.call(this, place, ...rest);
};
syncBuiltinESMExports();
