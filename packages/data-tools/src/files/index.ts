/** Reads the files of a server. Commands that only inspect files import this module, so that they do not load the tools. */
export * from './checkpoint-source.ts'
export * from './data-directory.ts'
export * from './data-files.ts'
export { parseJson } from '@quorate/cluster/internal'
export * from './tool-disk.ts'
export { hasGrown } from './pinned-disk.ts'
