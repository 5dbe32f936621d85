/** `quorate create`, `set` and `delete`. */
import {
  type Acl,
  type CreateOptions,
  Perms,
  type Stat,
  type ZooKeeperError,
} from '@quorate/client'
import { statFields } from '@quorate/client/node/json-fields'
import { unless } from '@quorate/client/zookeeper-error'
import { printableJson } from '@quorate/log/tools/printable-text'
import { ttlMax } from '@quorate/protocol/client/create-mode'
import type { Command } from '../arguments/command.ts'
import { defineSyntax } from '../arguments/syntax.ts'
import { duration } from '../arguments/duration.ts'
import { whole } from '../arguments/values.ts'
import { aclOf, aclOption } from '../connection/acl-option.ts'
import type { Client } from '../connection/tool-session.ts'
import { deleteTree } from '../shell/commands/delete-all.ts'
import { startProgress } from '../terminal/progress.ts'
import { pathText } from './node-text.ts'
import {
  defineScript,
  inSession,
  scriptArgumentsOf,
  scriptOptions,
  withoutDeadline,
} from './script-command.ts'
import { exitCodesWith, ScriptError } from './script-error.ts'
import {
  readOptionalValue,
  readValue,
  valueOption,
  valueSourceOf,
  withLiteralValue,
} from './value-input.ts'
import { written } from './write-outcome.ts'

const deleteBatchSize = 1000

const ifVersion = {
  value: 'N',
  short: 'v',
  read: whole({ min: 0 }),
  help: 'fail unless the node has this version',
}

export const create: Command = defineScript(
  defineSyntax({
    name: 'create',
    usage: ['PATH [VALUE] [options]'],
    description: `Creates a node and prints its path. If VALUE is "-", or is missing and standard input is
not a terminal, the value is read from there. With "-", empty input is refused. Pass '' for
an empty value.`,
    operandsMax: 2,
    normalize: withLiteralValue,
    options: {
      value: valueOption,
      parents: { short: 'p', help: 'also create missing parents, with the same ACL' },
      sequential: { short: 's', help: 'append a rising number to the name' },
      container: { help: 'delete the node after its last child is deleted' },
      ttl: {
        value: 'DURATION',
        read: duration({ maxMs: ttlMax }),
        help: 'delete the node when it is childless and unchanged for this long, such as 10m',
      },
      acl: aclOption(),
      ...scriptOptions,
    },
    examples: [
      '/app/config --parents < config.yaml',
      '/jobs/job- resize --sequential',
      '/app/secret --acl auth::cdrwa --digest-user alice < key.der',
    ],
    exitCodes: { ...exitCodesWith(110, 121), 101: 'the parent does not exist' },
    parse(values, operands, { given }) {
      const { parents: createParents, sequential, container, ttl } = values
      const acl = aclOf(values)
      if (container && (sequential || ttl !== undefined))
        throw new Error('--container cannot be combined with --sequential or --ttl')
      if (createParents && forbidsChildren(acl))
        throw new Error('The parents get the same ACL, so with --parents it must grant c (create)')
      const kind: CreateOptions = {
        createParents,
        sequential,
        container,
        ...(ttl !== undefined && { ttl }),
        ...(acl !== undefined && { acl }),
      }
      const source = valueSourceOf(values, operands[1]) ?? new Uint8Array(0)
      // As in zkCli, a new node needs no value.
      const read = operands[1] === '-' ? readValue : readOptionalValue
      return { ...scriptArgumentsOf(values, operands, given), kind, source, read }
    },
  }),
  async (options, messages, output) => {
    const value = await options.read(options.source, messages)
    const { path, stat } = await inSession(options, messages, (zk) =>
      written(createNode(zk, options.path, value, options.kind), value),
    )
    output.line(options.isJson ? printableJson({ path, ...statFields(stat) }) : pathText(path))
  },
)

export const set: Command = defineScript(
  defineSyntax({
    name: 'set',
    usage: ['PATH [VALUE] [options]'],
    description: `Replaces the value of a node. If VALUE is "-" or missing, the value is read from
standard input, which must not be empty. Pass '' for an empty value. With --json, it
prints the new Stat.`,
    operandsMax: 2,
    normalize: withLiteralValue,
    options: {
      value: valueOption,
      'if-version': ifVersion,
      create: { help: 'create the node and its parents if they are missing' },
      acl: aclOption(),
      ...scriptOptions,
    },
    examples: ['/app/mode --value "$mode" --create', '/app/config --if-version 3 < config.yaml'],
    exitCodes: exitCodesWith(101, 103, 121),
    parse(values, operands, { given }) {
      const common = scriptArgumentsOf(values, operands, given)
      const { 'if-version': version = -1, create: mayCreate } = values
      if (mayCreate && version !== -1)
        throw new Error('--create cannot be combined with --if-version')
      if (!mayCreate && common.defaultAcl !== undefined)
        throw new Error('--acl applies only to new nodes, so it needs --create')
      const source = valueSourceOf(values, operands[1])
      if (source === undefined) throw new Error('Give a value, or pass it on standard input')
      return { ...common, version, mayCreate, source }
    },
  }),
  async (options, messages, output) => {
    const { path, version, mayCreate, defaultAcl: acl } = options
    const value = await readValue(options.source, messages)
    const stat = await inSession(options, messages, async (zk) => {
      if (!mayCreate) return written(zk.set(path, value, { version }), value).catch(adviseCreate)
      if (acl !== undefined && !isPublic(acl) && isPublic(await aclAt(zk, path)))
        messages.warn(
          `${path} exists and keeps its ACL, so anyone can read the value. Change the ACL with setAcl in "quorate shell".`,
        )
      return written(setOrCreate(zk, path, value, acl), value)
    })
    if (options.isJson) output.line(printableJson({ path, ...statFields(stat) }))
  },
)

export const remove: Command = defineScript(
  defineSyntax({
    name: 'delete',
    usage: ['PATH [options]'],
    description: `Deletes a node. A recursive delete of a large subtree takes several transactions,
so a failure can leave a part of the subtree.`,
    operandsMax: 1,
    options: {
      recursive: { short: 'r', help: 'also delete all descendants' },
      'if-version': ifVersion,
      ...scriptOptions,
    },
    examples: ['/app/mode --if-version 3', '/app --recursive'],
    exitCodes: exitCodesWith(101, 103, 111, 121),
    parse(values, operands, { given }) {
      // This is what "/$name" becomes if the variable is not set.
      if (operands[0] === '/') throw new Error('The root cannot be deleted. Name a node below it')
      const { 'if-version': version = -1, recursive: isRecursive } = values
      return { ...scriptArgumentsOf(values, operands, given), version, isRecursive }
    },
  }),
  async (options, messages, output) => {
    const { path, version } = options
    await inSession(options, messages, async (zk) => {
      if (!options.isRecursive) return written(zk.delete(path, { version }))
      const progress = startProgress(`Deleting ${path}`)
      const deletion = { batchSize: deleteBatchSize, version }
      await written(deleteTree(withoutDeadline(zk), path, deletion, progress)).finally(() =>
        progress.end(),
      )
    })
    if (options.isJson) output.line(printableJson({ path }))
  },
)

async function createNode(zk: Client, path: string, value: Uint8Array, kind: CreateOptions) {
  try {
    return await zk.createWithStat(path, value, kind)
  } catch (cause) {
    const { code } = cause as ZooKeeperError
    if (code === 'NoNode' && !kind.createParents) {
      const message = `The parent of ${path} does not exist. To create it, pass --parents.`
      throw new ScriptError(code, message, { cause })
    }
    if (code !== 'Unimplemented' || kind.ttl === undefined) throw cause
    const message = 'The server does not allow TTL nodes. Enable extendedTypesEnabled there.'
    throw new ScriptError(code, message, { cause })
  }
}

async function setOrCreate(
  zk: Client,
  path: string,
  value: Uint8Array,
  acl: readonly Acl[] | undefined,
): Promise<Stat> {
  const stat = await unless(zk.set(path, value), 'NoNode')
  if (stat !== undefined) return stat
  try {
    return (await zk.createWithStat(path, value, { createParents: !forbidsChildren(acl) })).stat
  } catch (cause) {
    const { code } = cause as ZooKeeperError
    if (code === 'NoNode' && forbidsChildren(acl)) {
      const message = `The parent of ${path} does not exist. It would get the same ACL, so that must grant c (create).`
      throw new ScriptError(code, message, { cause })
    }
    if (code !== 'NodeExists') throw cause
    return zk.set(path, value)
  }
}

function forbidsChildren(acl: readonly Acl[] | undefined): boolean {
  return acl?.every(({ perms }) => (perms & Perms.create) === 0) === true
}

function isPublic(acl: readonly Acl[]): boolean {
  return acl.some(({ id, perms }) => id.scheme === 'world' && (perms & Perms.read) !== 0)
}

/** Empty if the node is missing or unreadable. */
async function aclAt(zk: Client, path: string): Promise<readonly Acl[]> {
  return (await unless(zk.getAcl(path), 'NoNode', 'NoAuth'))?.acl ?? []
}

function adviseCreate(cause: ZooKeeperError): never {
  if (cause.code !== 'NoNode') throw cause
  throw new ScriptError('NoNode', `${cause.path} does not exist. To create it, pass --create.`, {
    cause,
  })
}
