/** What Quorate's other packages share with the client. This is not a public API, and it may change in any release. */
export { askToForget, readSubtreePage, commitMulti } from '../changes/undo-calls.ts'
export { chrootWarning } from '../connection/connect-string.ts'
export { HostResolver, hostResolver, type NameService, plainAddress } from './host-resolver.ts'
export { changeFields, dataFields, hex, historyFields, isText, statFields } from './json-fields.ts'
export { realTimeWorld } from './node-world.ts'
export { permLetters, permsText } from '../nodes/perms-text.ts'
