/** Reads from the registry that holds the images and the chart. */
import { spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { fail } from '../packaging/build-tools.ts'
import { imageRepository } from './release-settings.ts'

/** A registry may deny access to a repository that does not exist yet. If the denial is real, the push fails too. */
const absence = /manifest unknown|name unknown|denied|403 \(?Forbidden/i

export function digestOf(bytes: Buffer): string {
  return `sha256:${hash('sha256', bytes)}`
}

/** Only a registry on this machine is reached without TLS. */
export function isPlainHttp(): boolean {
  return /^127\.0\.0\.1:\d+\//.test(imageRepository())
}

/** @param reference `REPOSITORY:TAG` @returns the bytes of its manifest or index, or undefined if the tag does not exist */
export function publishedManifest(reference: string): Buffer | undefined {
  const args = ['inspect', '--raw', `--tls-verify=${!isPlainHttp()}`, `docker://${reference}`]
  const { status, stdout, stderr, error } = spawnSync('skopeo', args)
  if (status === 0) return stdout
  const reason = error?.message ?? stderr.toString()
  if (absence.test(reason)) return undefined
  return fail('DIST_TOOL_FAILED', `skopeo cannot look up ${reference}:\n${reason}`)
}
