/** `quorate/admin`: everything that `@quorate/admin` exports. */
import { warnOfUnsupportedNode } from './node-version-warning.ts'

export { type AdminOptions, type RunningAdmin, startAdmin } from '@quorate/admin/start-admin'

warnOfUnsupportedNode()
