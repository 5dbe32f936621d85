/** The user who may change the membership. */
import { digestId } from '@quorate/protocol/client/digest-auth'

/** The credentials that a client presents. */
export const superCredentials = 'super:of the simulation'

/** The value of the servers' `superDigest` setting. */
export const superDigest: string = digestId(superCredentials)
