// Runs one of holdfast's other programs: `program.mjs recorder`, `scenarios`, `part`, `proxy`, `gateway`, `handle` or `relays`.
import { compiled } from './compile.mjs';

await import(await compiled(process.argv[2]));
