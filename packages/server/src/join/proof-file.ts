/** `peer-proof.json` in `dataDir`: `{"format":1,"isRequired":…,"keys":[…]}`. Only its owner can read it. */
import { readFileSync } from 'node:fs'
import { access, rename, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { StoredProof } from '@quorate/cluster/peer-proof/proof-policy'
import type { ProofStore } from '@quorate/cluster/peer-proof/proof-watch'
import { syncDirectory } from '../disk/durable-directory.ts'
import { replaceSecretFile } from '../secrets/secret-file.ts'

const format = 1

export class ProofFile implements ProofStore {
  readonly #path: string

  constructor(dataDir: string) {
    this.#path = join(dataDir, 'peer-proof.json')
  }

  /** A damaged file counts as requiring the configured secret, and is then written again. */
  read(): StoredProof | undefined {
    try {
      const value = JSON.parse(readFileSync(this.#path, 'utf8')) as Record<string, unknown>
      const { isRequired, keys } = value
      if (value['format'] === format && Array.isArray(keys) && keys.every(isKey))
        return { isRequired: isRequired !== false, keys }
    } catch (error) {
      if (isMissing(error)) return undefined
    }
    return { isRequired: true, keys: [] }
  }

  /** Blocks, so it is only for a server that does not serve yet. */
  create(state: StoredProof): void {
    replaceSecretFile(this.#path, textOf(state))
  }

  async save(state: StoredProof): Promise<boolean> {
    const temporary = `${this.#path}.tmp`
    try {
      await writeFile(temporary, textOf(state), { mode: 0o600, flush: true })
      await rename(temporary, this.#path)
      await syncDirectory(dirname(this.#path))
      return true
    } catch {
      // The state applies from memory, and the caller tries again.
      return false
    }
  }

  isRemoved(): Promise<boolean> {
    return access(this.#path).then(() => false, isMissing)
  }
}

function textOf(state: StoredProof): string {
  return `${JSON.stringify({ format, ...state })}\n`
}

function isKey(value: unknown): value is string {
  return typeof value === 'string' && /^(?:[\da-f]{64}|none)$/.test(value)
}

function isMissing(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'ENOENT'
}
