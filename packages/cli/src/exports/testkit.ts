/** `quorate/testkit`: everything that `@quorate/testkit` exports. */
import { warnOfUnsupportedNode } from './node-version-warning.ts'

export * from '@quorate/testkit'

warnOfUnsupportedNode()
