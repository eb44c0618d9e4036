// Writes files in folders that belong to the user.
import { randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { dirname } from 'node:path';

/** Returns whether something other than an empty file or a file of holdfast is at this path. */
export function isForeignFile(path: string, mark: RegExp): boolean {
  const status = fs.statSync(path, { throwIfNoEntry: false });
  return (
    status !== undefined && status.size > 0 && !(status.isFile() && mark.test(fs.readFileSync(path, 'utf8')))
  );
}

/** After a full disk or a kill, the file has its old content or the new one. It keeps its mode and owner, and a link to it stays a link. */
export function replaceFile(path: string, content: string | Buffer): void {
  const old = fs.statSync(path, { throwIfNoEntry: false });
  // A device or a pipe, such as /dev/stdout, must stay what it is.
  if (old && !old.isFile()) {
    fs.writeFileSync(path, content);
    return;
  }
  if (old) fs.accessSync(path, fs.constants.W_OK);
  else fs.mkdirSync(dirname(path), { recursive: true });
  const target = old ? fs.realpathSync(path) : path;
  const part = `${target}.${randomUUID().slice(0, 8)}.new`;
  try {
    fs.writeFileSync(part, content, { flag: 'wx', mode: old ? 0o600 : 0o666 });
    if (old && process.getuid?.() === 0) fs.chownSync(part, old.uid, old.gid);
    if (old) fs.chmodSync(part, old.mode);
    fs.renameSync(part, target);
  } finally {
    fs.rmSync(part, { force: true });
  }
}
