/**
 * A browser lends its address and its client certificate to every page that it shows. These checks keep pages of other sites from using
 * them, whether directly or by pointing their own DNS name at this server (DNS rebinding).
 */
import type { IncomingHttpHeaders } from 'node:http'
import { isIP } from 'node:net'
import { hostname } from 'node:os'
import type { AdminConfig } from '@quorate/config/admin/admin-config'
import type { ServerConfig } from '@quorate/config/server-config'

/** Names that nobody can register in the public DNS. */
const privatePatterns = ['*.localhost', '*.svc', '*.cluster.local']

/** The names of this server, in lower case. A pattern that starts with `*` matches any prefix. */
export function hostPatternsOf(config: ServerConfig, admin: AdminConfig): readonly string[] {
  const { ensemble } = config
  const member = ensemble?.membershipFiles.found.memberById.get(ensemble.serverId)
  return [
    ...privatePatterns,
    ...admin.allowedHosts,
    admin.address,
    hostname(),
    config.clientAddress,
    ...(member?.quorumAddresses.map(({ host }) => host) ?? []),
  ].flatMap((name) => (name === undefined ? [] : normalName(name)))
}

/** Addresses and names without a dot are always allowed, because the public DNS cannot rebind them. */
export function isAllowedHost(header: string | undefined, patterns: readonly string[]): boolean {
  // Browsers always send the header.
  if (header === undefined) return true
  const [, address, written] = /^(?:\[([^\]]+)\]|([^:]+))(?::\d*)?$/.exec(header) ?? []
  if (written === undefined) return isIP(address ?? '') === 6
  if (isIP(written) === 4 || !written.includes('.')) return true
  const name = normalName(written)
  return patterns.some((pattern) =>
    pattern.startsWith('*') ? name.endsWith(pattern.slice(1)) : name === pattern,
  )
}

export function isCrossSite(headers: IncomingHttpHeaders): boolean {
  const site = headers['sec-fetch-site']
  if (site !== undefined) return site !== 'same-origin' && site !== 'none'
  // Browsers send Sec-Fetch-Site only over HTTPS and to loopback addresses.
  const source = headers.origin ?? headers.referer
  return source !== undefined && URL.parse(source)?.host !== headers.host?.toLowerCase()
}

/** Whether a GET request could come from an image on another site that hides its referrer. Such a request cannot set headers. */
export function mayBeForgedGet(headers: IncomingHttpHeaders): boolean {
  const proofs = [headers['sec-fetch-site'], headers.origin, headers.referer, headers.authorization]
  const isBrowser = headers['user-agent']?.startsWith('Mozilla/') === true
  return isBrowser && proofs.every((proof) => proof === undefined)
}

function normalName(name: string): string {
  return name.toLowerCase().replace(/\.$/, '')
}
