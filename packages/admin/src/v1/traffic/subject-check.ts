/** Finds the subjects that are valid, but probably match nothing. Limits that are already stored are not checked again. */
import { ZooKeeperError } from '@quorate/client'
import { pathProblem } from '@quorate/protocol/client/path'
import { subjectLengthMax } from '@quorate/replica/admission/limits'
import type { AdminContext } from '../../admin-context.ts'
import { HttpError } from '../../http-error.ts'
import { lastStrayIndex, withStraysNamed } from '../client/stray-characters.ts'
import type { LimitSubject } from '../contract/traffic.ts'
import type { UserClient } from '../users/user-client.ts'

const lookup = { read: 'linearizable', deadlineMs: 5_000 } as const

/**
 * @returns a warning, or undefined
 * @throws HttpError LIMIT_INVALID for a path that is meant as a pattern
 */
export async function checkSubject(
  { kind, subject }: LimitSubject,
  zk: UserClient,
  context: AdminContext,
): Promise<string | undefined> {
  if (kind === 'path') return checkPath(subject, zk)
  return kind === 'identity' ? identityWarning(subject, context) : spellingWarning(`ip:${subject}`)
}

/** @throws HttpError with the code, if a name in the path has a stray character and no node has that name */
export async function refuseStrayPath(path: string, zk: UserClient, code: string): Promise<void> {
  // An invalid path is refused when it is stored.
  if (path.length > subjectLengthMax || pathProblem(path) !== undefined) return
  const index = lastStrayIndex(path)
  if (index === undefined) return
  const node = path.slice(0, `${path}/`.indexOf('/', index))
  if ((await zk.exists(node, lookup)) !== null) return
  const message = `${withStraysNamed(node)} does not exist, and has a character that cannot be seen. Type the path without it. If the name is meant, create the node first.`
  throw new HttpError(400, code, message)
}

async function checkPath(path: string, zk: UserClient): Promise<string | undefined> {
  try {
    if ((await zk.exists(path, lookup)) !== null) return undefined
  } catch (error) {
    if (!(error instanceof ZooKeeperError)) throw error
    // A limit is most needed when the node's group is overloaded.
    return `Could not check that ${path} exists (${error.code}).`
  }
  if (!path.includes('*'))
    return `${path} does not exist. Check the path, which is matched literally.`
  const parent = path.slice(0, path.lastIndexOf('/', path.indexOf('*'))) || '/'
  const message = `${path} does not exist, and a limit takes no wildcards. Set one on ${parent}, which covers its descendants together, or one on each subtree.`
  throw new HttpError(400, 'LIMIT_INVALID', message)
}

/** Why `scheme:id` may not match what the administrator means. */
export function spellingWarning(subject: string): string | undefined {
  const scheme = subject.split(':', 1)[0]!
  const id = subject.slice(scheme.length + 1)
  if (scheme === 'ip' && /^[\d.]+\.0$|::$/.test(id))
    return `${id} is a single address. For a range, add its prefix length, as in 10.1.0.0/16.`
  if (/\*|^\s|\s$/.test(id))
    return `"${subject}" is matched literally, with its spaces and without wildcards.`
  if (lastStrayIndex(id) !== undefined)
    return `${withStraysNamed(subject)} is matched literally, with a character that cannot be seen.`
  if (scheme === 'x509' && /^[^=]*$|(?:^|[^\\],)(?![A-Z\d.]+=)/.test(id))
    return 'A subject is matched literally, in the form CN=app,O=Example. Copy it from "quorate top".'
  return undefined
}

/** A user logs in with `digest` or SASL, so its name may be that of either kind of superuser. */
export function isSuperuser(subject: string, context: AdminContext): boolean {
  const { x509SuperUser, clientSasl } = context.config
  const digest = context.superDigest()?.split(':', 1) ?? []
  const sasl = clientSasl.superUsers
  const scheme = subject.split(':', 1)[0]!
  const idsByScheme = { digest, sasl, user: [...digest, ...sasl], x509: [x509SuperUser] }
  return Object.entries(idsByScheme).some(
    ([it, ids]) => it === scheme && ids.includes(subject.slice(it.length + 1)),
  )
}

function identityWarning(subject: string, context: AdminContext): string | undefined {
  const scheme = subject.split(':', 1)[0]!
  const warning = spellingWarning(subject)
  if (warning !== undefined) return warning
  if (isSuperuser(subject, context))
    return `${subject} is the superuser, who is exempt from limits.`
  if (scheme === 'user') {
    const { users } = context.requireParts().core.inspection.access.policy.rules
    return users.some(({ name }) => subject === `user:${name}`)
      ? undefined
      : `There is no ${subject}. Check the name.`
  }
  if (!context.config.aclSchemes.has(scheme))
    return `This server does not have the scheme ${scheme}.`
  return undefined
}
