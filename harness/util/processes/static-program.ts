// Recognises statically linked Linux programs by their ELF header (elf(5)).
import { closeSync, openSync, readSync } from 'node:fs';

/** This many bytes cover the ELF header and the program headers, which follow it directly in practice. */
const ELF_HEADERS_BYTES = 4096;
const ELF_MAGIC = 0x7f454c46;
const ELF_64_LITTLE_ENDIAN = [2, 1];
/** The type of the ELF program header that names the dynamic linker. */
const PT_INTERP = 3;

/** Whether the file is a statically linked 64-bit little-endian ELF program. Returns false if the file cannot be read. */
export function isStaticallyLinked(path: string): boolean {
  const header = readFileStart(path);
  if (header.readUInt32BE(0) !== ELF_MAGIC) return false;
  if (ELF_64_LITTLE_ENDIAN.some((byte, index) => header[4 + index] !== byte)) return false;
  const [offset, size, count] = [header.readUInt32LE(32), header.readUInt16LE(54), header.readUInt16LE(56)];
  if (offset + size * count > ELF_HEADERS_BYTES) return false;
  const kinds = Array.from({ length: count }, (_, index) => header.readUInt32LE(offset + index * size));
  return !kinds.includes(PT_INTERP);
}

/** Reads the first bytes of a file, and pads them with zeros if the file is shorter. */
function readFileStart(path: string): Buffer {
  const start = Buffer.alloc(ELF_HEADERS_BYTES);
  try {
    const file = openSync(path, 'r');
    try {
      readSync(file, start);
    } finally {
      closeSync(file);
    }
  } catch {
    // An unreadable file yields only zeros, so it is treated like any file that is not an ELF program.
  }
  return start;
}
