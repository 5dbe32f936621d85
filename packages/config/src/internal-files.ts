/** The file formats and paths of `internal.ts`. They are separate, so that a data group's thread does not load the resolver. */
export { ConfigError, printable } from './config-problem.ts'
export * from './membership/dynamic-file.ts'
export * from './membership/membership-files.ts'
export { dynamicFileOf } from './path-readings.ts'
export { absolutePath, isSameDirectory, isSameFileSystem } from './paths.ts'
export { decodeConfigText, editConfigBytes, isUtf16, readTextFile } from './sources/config-text.ts'
export { editZooCfg, setZooCfgKey, zooCfgValue } from './zoo-cfg-edit.ts'
