/** `quorate/recipes`: everything that `@quorate/recipes` exports. */
import { warnOfUnsupportedNode } from './node-version-warning.ts'

export * from '@quorate/recipes'

warnOfUnsupportedNode()
