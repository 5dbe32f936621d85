/** `quorate/client`: everything that `@quorate/client` exports. */
import { warnOfUnsupportedNode } from './node-version-warning.ts'

export * from '@quorate/client'

warnOfUnsupportedNode()
