/**
 * How a write of `cairn import nacos` treats an edit. `overwrite` stands for `--force`.
 *
 * The declarations of the Node client reach this type, and are compiled for an older JavaScript
 * than `import-marks.ts` needs.
 */
export type ImportMode = 'keep_edits' | 'overwrite'
