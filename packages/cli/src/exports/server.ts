/** `quorate/server`: everything that `@quorate/server` exports. */
import { warnOfUnsupportedNode } from './node-version-warning.ts'

export * from '@quorate/server'

warnOfUnsupportedNode()
