/** Exports and imports a subtree through a client, for the commands and the console. This entry does not load the server. */
export { ExportContent, invalidFile } from './export-content.ts'
export { isSystemPath } from './export-format.ts'
export { exportSubtree } from './export-subtree.ts'
export { previewImport } from './import-preview.ts'
export { SubtreeError, type SubtreeErrorCode } from './subtree-error.ts'
export { SubtreeImport } from './subtree-import.ts'
export { type Existing, existingChoices } from './subtree-writer.ts'
