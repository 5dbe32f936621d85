/** How a node is to be created. */
import { type Acl, openAcl } from '@quorate/protocol/client/acl'
import { CreateMode, ttlMax } from '@quorate/protocol/client/create-mode'
import type { CreateArguments } from '../calls/operations.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'

/** The kind of node to create, and its ACL. */
export interface CreateOptions {
  /** The node is deleted when this session ends. It cannot have children. */
  readonly ephemeral?: boolean
  /** The server appends a ten-digit counter, kept by the parent, to the name. */
  readonly sequential?: boolean
  /** The server deletes the node some time after its last child is deleted. */
  readonly container?: boolean
  /**
   * The server deletes the node once it has no children and has not been modified for this many milliseconds. The server needs
   * `extendedTypesEnabled=true`.
   */
  readonly ttl?: number
  /** The node's access control list. Default: the client's `defaultAcl`. */
  readonly acl?: readonly Acl[]
}

/** The options in their protocol form. */
export type CreateFlags = Omit<CreateArguments, 'data'>

/** @throws ZooKeeperError BadArguments for options that exclude each other and for a ttl out of range */
export function createFlags(
  path: string,
  options: CreateOptions,
  defaultAcl: readonly Acl[] = openAcl,
): CreateFlags {
  const {
    ephemeral = false,
    sequential = false,
    container = false,
    ttl,
    acl = defaultAcl,
  } = options
  if (container && (ephemeral || sequential))
    throw refused(path, 'a container cannot be ephemeral or sequential')
  if (ttl === undefined) return { mode: modeWithoutTtl(options), ttl: 0, acl }

  if (ephemeral || container)
    throw refused(path, 'a node with a ttl cannot be ephemeral or a container')
  if (!Number.isInteger(ttl) || ttl < 1 || ttl > ttlMax)
    throw refused(
      path,
      `ttl must be a whole number from 1 to ${ttlMax} milliseconds, but is ${ttl}`,
    )
  const mode = sequential ? CreateMode.persistentSequentialWithTtl : CreateMode.persistentWithTtl
  return { mode, ttl, acl }
}

/** @throws ZooKeeperError BadArguments for a node that cannot be recreated in a new session */
export function requireKeepable(
  path: string,
  options: CreateOptions & { readonly protected?: boolean },
): void {
  const { ephemeral, sequential } = options
  if (!ephemeral) throw refused(path, 'keep requires an ephemeral node')
  if (sequential)
    throw refused(
      path,
      'keep cannot be combined with sequential, because the recreated node would have a different path',
    )
  if (options.protected)
    throw refused(
      path,
      'keep cannot be combined with protected, because the recreated node would have a different path',
    )
}

/** @throws ZooKeeperError BadArguments for options that give each new node a name of its own */
export function requireFixedName(
  path: string,
  options: CreateOptions & { readonly protected?: boolean },
): void {
  if (options.sequential || options.protected)
    throw refused(
      path,
      'createIfAbsent cannot be combined with sequential or protected, because the node would have a different path',
    )
}

function modeWithoutTtl({ ephemeral, sequential, container }: CreateOptions): CreateMode {
  if (container) return CreateMode.container
  if (ephemeral) return sequential ? CreateMode.ephemeralSequential : CreateMode.ephemeral
  return sequential ? CreateMode.persistentSequential : CreateMode.persistent
}

function refused(path: string, why: string): ZooKeeperError {
  return new ZooKeeperError('BadArguments', {
    path,
    op: 'create',
    message: `Cannot create ${path}: ${why}.`,
  })
}
