/** The JAAS file of a running server. A reload replaces the DIGEST-MD5 sections that are in use, either all of them or none. */
import { isDeepStrictEqual } from 'node:util'
import { decodeText } from '@quorate/config/sources/text-encoding'
import {
  fileBytesMax,
  type JaasFile,
  type JaasProperties,
  type JaasSection,
  jaasSection,
  kerberosModuleOf,
  parseJaas,
} from './jaas.ts'

/** Checks a changed section, and returns the function that applies it. That returns the `sasl` identities whose logins have ended. */
type Follower = (section: JaasSection) => () => readonly string[] | void

export interface SectionChange {
  readonly name: string
  /** Undefined if the change needs a restart. */
  readonly apply?: () => readonly string[]
}

export class LiveJaas {
  /** As it was at the start. */
  readonly file: JaasFile
  readonly #uses: {
    name: string
    section: JaasSection | undefined
    follower?: Follower | undefined
  }[] = []

  constructor(file: JaasFile) {
    this.file = file
  }

  /** Without a follower, any change of the section needs a restart. */
  follow(name: string, follower?: Follower): void {
    this.#uses.push({ name, section: this.file.sections.get(name), follower })
  }

  /** Changes nothing. @throws ConfigError, also if a section in use is missing, as in a file that is still being written */
  plan(bytes: Uint8Array, properties?: JaasProperties): JaasFile & { changes: SectionChange[] } {
    if (bytes.length > fileBytesMax) throw new Error(`${this.file.path} is larger than 4 MiB.`)
    const file = parseJaas(decodeText(bytes), this.file.path, properties)
    const changes = this.#uses.flatMap((use): SectionChange[] => {
      const { name, follower } = use
      if (isDeepStrictEqual(contentOf(use.section), contentOf(file.sections.get(name)))) return []
      const section = jaasSection(file, name)
      if (follower === undefined || kerberosModuleOf(section) !== undefined) return [{ name }]
      const follow = follower(section)
      const apply = (): readonly string[] => {
        use.section = section
        return follow() ?? []
      }
      return [{ name, apply }]
    })
    return { ...file, changes }
  }
}

function contentOf(section: JaasSection | undefined): unknown {
  return section?.modules.map(({ className, options }) => [className, options])
}
