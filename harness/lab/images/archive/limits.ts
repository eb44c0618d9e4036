// Limits for reading untrusted archives. The largest known bundle has eleven images with 900 MB in total.

const MB = 1024 * 1024;

/** `bytes` limits the total size of all unpacked entries. */
export const ARCHIVE_LIMITS = { entries: 20_000, bytes: 32_768 * MB, nameLength: 1024 };

/** The size limit for a file that is parsed in memory, such as a manifest or an image configuration. */
export const MAX_JSON_FILE_BYTES = 4 * MB;
export const MAX_TOTAL_JSON_BYTES = 64 * MB;

/** These limits detect decompression bombs. Real archives compress to a tenth at best. Output below `fromBytes` is always accepted. */
export const DECOMPRESSION_LIMITS = { factorMax: 200, fromBytes: 64 * MB } as const;

/** The limits for the header of an RPM. `indexEntries` is the same limit that rpm itself has. */
export const RPM_LIMITS = { indexEntries: 65_536, storeBytes: 64 * MB } as const;

export const BUNDLE_FOLDER_LIMITS = { files: 1000, depth: 3 } as const;
