// Recognises Linux programs that need no libraries, by their header (elf(5)).
import { closeSync, openSync, readSync } from 'node:fs';

/** With its program headers, which follow the header in practice. */
const HEADER_BYTES = 4096;
const MAGIC = 0x7f454c46;
const CLASS_64_LITTLE_ENDIAN = [2, 1];
/** The program header that names the dynamic linker. */
const PT_INTERP = 3;

/** false for anything else, and for a file that cannot be read. */
export function isStaticProgram(path: string): boolean {
  const header = startOf(path);
  if (header.readUInt32BE(0) !== MAGIC) return false;
  if (CLASS_64_LITTLE_ENDIAN.some((byte, index) => header[4 + index] !== byte)) return false;
  const [offset, size, count] = [header.readUInt32LE(32), header.readUInt16LE(54), header.readUInt16LE(56)];
  if (offset + size * count > HEADER_BYTES) return false;
  const kinds = Array.from({ length: count }, (_, index) => header.readUInt32LE(offset + index * size));
  return !kinds.includes(PT_INTERP);
}

/** Zeros where the file is shorter. */
function startOf(path: string): Buffer {
  const start = Buffer.alloc(HEADER_BYTES);
  try {
    const file = openSync(path, 'r');
    try {
      readSync(file, start);
    } finally {
      closeSync(file);
    }
  } catch {
    // As for a file with another content.
  }
  return start;
}
