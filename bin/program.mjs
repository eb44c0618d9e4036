// Runs one of holdfast's other programs: `program.mjs recorder`, `program.mjs scenarios` or `program.mjs part`.
import { compiled } from './compile.mjs';

await import(await compiled(process.argv[2]));
