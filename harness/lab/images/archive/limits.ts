// Limits for reading untrusted archives. The largest known bundle has eleven images with 900 MB in total.

const MB = 1024 * 1024;

/** `bytes`: total unpacked size. */
export const ARCHIVE_LIMITS = { entries: 20_000, bytes: 32_768 * MB, nameLength: 1024 };

/** For files that are parsed as a whole, such as manifests and image configurations. */
export const DOCUMENT_BYTES_MAX = 4 * MB;
export const DOCUMENTS_BYTES_MAX = 64 * MB;

/** Detects decompression bombs. Real archives compress to a tenth at best. Small files are always accepted. */
export const EXPANSION = { factorMax: 200, fromBytes: 64 * MB } as const;

/** The number of entries is rpm's own limit. */
export const RPM_LIMITS = { indexEntries: 65_536, storeBytes: 64 * MB } as const;

export const FOLDER_LIMITS = { files: 1000, depth: 3 } as const;
