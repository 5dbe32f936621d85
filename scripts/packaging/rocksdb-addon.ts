/**
 * Lets the RocksDB addon load with the libstdc++ of GCC 11, which RHEL 9 has. The addon asks for GCC 12's version of
 * std::condition_variable::wait. Every libstdc++ also has the earlier version, which differs only for a cancelled thread. See docs/adr/0088.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { fail } from './build-tools.ts'

const wait = '_ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE'
const sectionTypes = { dynsym: 11, verneed: 0x6f_ff_ff_fe, versym: 0x6f_ff_ff_ff }

interface NeededVersion {
  /** The position of its Elf64_Vernaux record: hash (4 bytes), flags (2), index (2), name (4), next (4). */
  readonly at: number
  readonly symbols: readonly string[]
}

export function bindToOlderLibrary(addon: string): void {
  const elf = readFileSync(addon)
  const versionByName = neededVersions(elf)
  const [newer, older] = ['GLIBCXX_3.4.30', 'GLIBCXX_3.4.11'].map((it) => versionByName.get(it))
  if (newer === undefined) return
  if (older === undefined || newer.symbols.join() !== wait)
    fail(
      'DIST_ADDON_UNSUPPORTED',
      `${addon} needs ${newer.symbols.join(', ')} from the libstdc++ of GCC 12, and cannot be adapted to RHEL 9. Keep the previous version of the addon.`,
    )
  for (const field of [0, 8])
    elf.writeUInt32LE(elf.readUInt32LE(older.at + field), newer.at + field)
  writeFileSync(addon, elf)
}

/** @param elf a little-endian, 64-bit shared object. elf(5) describes its records. */
function neededVersions(elf: Buffer): ReadonlyMap<string, NeededVersion> {
  const half = (at: number) => elf.readUInt16LE(at)
  const word = (at: number) => elf.readUInt32LE(at)
  const chain = (at: number): number[] => [at, ...(word(at + 12) ? chain(at + word(at + 12)) : [])]
  const sections = Array.from({ length: half(60) }, (_, index) => {
    const at = word(40) + index * 64
    return { type: word(at + 4), start: word(at + 24), size: word(at + 32), link: word(at + 40) }
  })
  const section = (name: keyof typeof sectionTypes) =>
    sections.find(({ type }) => type === sectionTypes[name])!
  const dynsym = section('dynsym')
  const versym = section('versym')
  const nameAt = (at: number) => {
    const start = sections[dynsym.link]!.start + word(at)
    return elf.toString('latin1', start, elf.indexOf(0, start))
  }
  const symbolsOf = (version: number) =>
    Array.from({ length: versym.size / 2 }, (_, index) => index)
      .filter((index) => half(versym.start + index * 2) === version)
      .map((index) => nameAt(dynsym.start + index * 24))
  return new Map(
    chain(section('verneed').start)
      .flatMap((library) => chain(library + word(library + 8)))
      .map((at) => [nameAt(at + 8), { at, symbols: symbolsOf(half(at + 6)) }]),
  )
}
