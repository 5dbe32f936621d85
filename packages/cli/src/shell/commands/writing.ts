/** Commands that change nodes: create, set, delete, deleteall, sync. */
import { ZooKeeperError, type CreateOptions } from '@quorate/client'
import { duration } from '../../arguments/duration.ts'
import { parseAclWords } from '../acl-text.ts'
import type { Command, CommandContext } from '../command.ts'
import { CommandError } from '../command-error.ts'
import { dataBytes } from '../data-text.ts'
import { keeperErrorText } from '../error-text.ts'
import type { Invocation } from '../invocation.ts'
import { checkPath } from '../path-check.ts'
import { statLines } from '../stat-text.ts'
import { deleteAll } from './delete-all.ts'

const ttlMax = 0xff_ffff_ffff

const create: Command = {
  name: 'create',
  usage: '[-s] [-e] [-c] [-t ttl] path [data] [acl]',
  options: { flags: ['s', 'e', 'c'], values: ['t'] },
  argumentsMin: 1,
  async run(context, invocation) {
    const { output } = context
    const [path, data, ...acl] = invocation.arguments
    const options = {
      ...createOptions(invocation),
      ...(acl.length === 0 ? {} : { acl: parseAclWords(acl) }),
    }
    checkPath(path!, options.sequential)
    const value = data === undefined ? null : dataBytes(data)
    try {
      output.notice(`Created ${await context.client().create(path!, value, options)}`)
    } catch (error) {
      reportCreateFailure(context, error)
      throw error
    }
  },
}

/**
 * Compatibility: zkCli's `set path good morning` writes `good`, and `set path data version` ignores the version. This shell rejects extra
 * arguments and writes nothing.
 */
const set: Command = {
  name: 'set',
  usage: '[-s] [-v version] [-b] path data',
  options: { flags: ['s', 'b'], values: ['v'] },
  argumentsMin: 2,
  async run(context, invocation) {
    const [path, data, ...surplus] = invocation.arguments
    if (surplus.length > 0) {
      throw new CommandError(
        `set takes one value, but ${surplus.length + 1} were given. Quote a value that contains spaces, and use -v to give a version.`,
      )
    }
    const version = invocation.integer('v', { kind: 'int' }) ?? -1
    const value = invocation.has('b') ? base64Bytes(data!) : dataBytes(data!)
    const stat = await context.client().set(checkPath(path!), value, { version })
    if (invocation.has('s')) for (const line of statLines(stat)) context.output.line(line)
  },
}

/**
 * Compatibility: zkCli accepts `delete path version` with a deprecation warning, but ignores the version and deletes the node. This shell
 * rejects the command and deletes nothing.
 */
const remove: Command = {
  name: 'delete',
  usage: '[-v version] path',
  options: { values: ['v'] },
  argumentsMin: 1,
  async run(context, invocation) {
    const [path, deprecated] = invocation.arguments
    if (deprecated !== undefined) {
      throw new CommandError(
        "'delete path [version]' has been deprecated. Please use 'delete [-v version] path' instead.",
      )
    }
    const version = invocation.integer('v', { kind: 'int' }) ?? -1
    await context.client().delete(checkPath(path!), { version })
  },
}

const sync: Command = {
  name: 'sync',
  usage: 'path',
  argumentsMin: 1,
  async run(context, invocation) {
    await context.client().sync(checkPath(invocation.arguments[0]!))
    context.output.line('Sync is OK')
  },
}

export const writingCommands: readonly Command[] = [create, set, remove, deleteAll, sync]

/** @throws CommandError for options that exclude each other */
function createOptions(invocation: Invocation): CreateOptions {
  const ephemeral = invocation.has('e')
  const sequential = invocation.has('s')
  const container = invocation.has('c')
  if (container && (ephemeral || sequential)) {
    throw new CommandError(
      '-c cannot be combined with -s or -e. Containers cannot be ephemeral or sequential.',
    )
  }
  const text = invocation.value('t') ?? ''
  const ttl = /^[\d.]+(?:ms|[smhd])$/.test(text)
    ? duration({ maxMs: ttlMax })(text, '-t')
    : invocation.integer('t', { kind: 'long' })
  if (ttl === undefined) return { ephemeral, sequential, container }
  if (ephemeral) throw new CommandError('TTLs cannot be used with Ephemeral znodes')
  if (container) throw new CommandError('TTLs cannot be used with Container znodes')
  if (ttl <= 0 || ttl > ttlMax)
    throw new CommandError(`ttl must be positive and cannot be larger than: ${ttlMax}`)
  return { sequential, ttl }
}

function reportCreateFailure({ output }: CommandContext, error: unknown): void {
  if (!(error instanceof ZooKeeperError)) return
  if (error.code === 'InvalidACL') output.notice(keeperErrorText(error))
  if (error.code === 'EphemeralOnLocalSession')
    output.notice('Unable to create ephemeral node on a local session')
}

function base64Bytes(text: string): Uint8Array {
  const bytes = Buffer.from(text, 'base64')
  if (bytes.toString('base64') !== text)
    throw new CommandError('The value given to set -b is not valid base64.')
  return new Uint8Array(bytes)
}
