/** Parses `host1:port1,host2:port2/chroot` or `dns-srv://name/chroot` into the servers and the chroot. */
import { pathProblem } from '@quorate/protocol/client/path'
import { kindOf } from '../codecs/value-kind.ts'
import type { ServerAddress } from '../world.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'

export interface ConnectString {
  /** Empty if there is an {@link srvName}. */
  readonly servers: readonly ServerAddress[]
  /** The DNS name whose SRV records list the servers. Set only for a `dns-srv://` string. */
  readonly srvName?: string
  /** A path, or '' for none. */
  readonly chroot: string
}

const portDefault = 2181

const srvPrefix = 'dns-srv://'
const schemePattern = /^\s*[a-z][a-z\d+.-]*:\/\//i
const srvNamePattern = /^[\p{L}\p{M}\p{N}_-]+(?:\.[\p{L}\p{M}\p{N}_-]+)*\.?$/u

/** @throws ZooKeeperError BadArguments if the argument is not a string, lists no server, or has an invalid name, port or chroot */
export function parseConnectString(text: string): ConnectString {
  if (typeof text !== 'string') throw noText(text)
  const isSrv = text.startsWith(srvPrefix)
  if (!isSrv && schemePattern.test(text)) throw invalid(text, 'it is a URL')
  const start = isSrv ? srvPrefix.length : 0
  const slash = text.indexOf('/', start)
  const hosts = text.slice(start, slash < 0 ? undefined : slash)
  const chroot = slash < 0 || slash === text.length - 1 ? '' : text.slice(slash)
  if (chroot !== '') {
    const problem = pathProblem(chroot)
    if (problem !== undefined)
      throw invalid(text, `the chroot ${chroot} is not a valid path: ${problem}`)
  }
  if (isSrv) {
    const srvName = hosts.trim()
    if (srvNamePattern.test(srvName)) return { servers: [], srvName, chroot }
    throw invalid(text, `${srvPrefix} takes one DNS name and no port, but found "${srvName}"`)
  }
  const servers = hosts
    .split(',')
    .map((host) => host.trim())
    .filter((host) => host !== '')
    .map((host) => parseServer(text, host))
  if (servers.length === 0) throw invalid(text, 'it names no server')
  return { servers, chroot }
}

/**
 * Detects `a:2181/app,b:2181/app`. Every ZooKeeper client reads that as one server and a long chroot, and applications may have data
 * there, so the string keeps its meaning.
 */
export function chrootWarning(text: string): Error | undefined {
  const chroot = /\/.*/s.exec(text.replace(srvPrefix, ''))?.[0] ?? ''
  if (!/,[^,/]*(?:[/.\]]|:\d)/.test(chroot)) return undefined
  return new ZooKeeperError('BadArguments', {
    message: `The connect string "${text}" has the chroot "${chroot}", so the servers after the first slash are not used. Write the chroot once, at the end: host1:2181,host2:2181/chroot. Existing nodes stay under the old chroot.`,
  })
}

/** Host names may use any script. Anything but a letter, digit, dot, dash or underscore is treated as a typo, as in `host;2181`. */
const serverPattern = /^(?:\[([\dA-Fa-f:.]+(?:%[\w.-]+)?)\]|([\p{L}\p{M}\p{N}_.-]+))(?::(\d+))?$/u

/** A host name, an IPv4 address or an IPv6 address in brackets, with or without a port. */
function parseServer(text: string, server: string): ServerAddress {
  const match = serverPattern.exec(server)
  if (match === null)
    throw invalid(text, `"${server}" does not have the form host, host:port or [ipv6]:port`)
  const port = match[3] === undefined ? portDefault : Number(match[3])
  if (port < 1 || port > 65_535)
    throw invalid(text, `the port ${port} is outside the range 1 to 65535`)
  return { host: match[1] ?? match[2]!, port }
}

function noText(found: unknown): ZooKeeperError {
  return new ZooKeeperError('BadArguments', {
    message: `The connect string must be a string such as host1:2181,host2:2181/chroot, but is ${kindOf(found)}. Check for an unset environment variable.`,
  })
}

/** A password may contain any character, so the message hides everything before the last `@`, and any reason that could quote it. */
function invalid(text: string, why: string): ZooKeeperError {
  const loginEnd = text.lastIndexOf('@')
  if (loginEnd >= 0)
    return new ZooKeeperError('BadArguments', {
      message: `Invalid connect string "***${text.slice(loginEnd)}". Use the form host1:2181,host2:2181/chroot, and pass a user and password separately.`,
    })
  return new ZooKeeperError('BadArguments', {
    message: `Invalid connect string "${text}": ${why}. Use the form host1:2181,host2:2181/chroot or ${srvPrefix}name/chroot.`,
  })
}
