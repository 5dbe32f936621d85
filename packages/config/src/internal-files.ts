/** The file formats and paths of `internal.ts`. They are separate, so that a data group's thread does not load the resolver. */
export { ConfigError, printable } from './problems/config-problem.ts'
export * from './membership/dynamic-file.ts'
export * from './membership/membership-files.ts'
export { dynamicFileOf } from './storage/path-readings.ts'
export { absolutePath, isSameDirectory, isSameFileSystem } from './storage/paths.ts'
export { decodeConfigText, editConfigBytes, isUtf16, readTextFile } from './sources/config-text.ts'
export { editZooCfg, setZooCfgKey, zooCfgValue } from './sources/zoo-cfg-edit.ts'
