/**
 * The tree's ACLs. Each is stored once, and nodes refer to it by an id (ReferenceCountedACLCache in Apache ZooKeeper). Most trees have
 * few ACLs and many nodes.
 *
 * 1. An id denotes the same ACL while it is in use and is never given to another one: ids only grow.
 * 2. Id −1 is the open ACL of /, /zookeeper and /zookeeper/quota. It is in no snapshot's table and is not reference-counted. The same
 *    ACL on an ordinary node gets an ordinary id.
 * 3. An ACL has one id, unless a loaded table contains it twice. Lookups then find the first.
 * 4. A node whose ACL is unknown is accessible to nobody: {@link AclTable.loadLost}.
 * 5. The {@link unreferencedMax} newest unreferenced ACLs are kept, so a caller need not reference an ACL immediately after interning it.
 *    Between `hold` and `releaseHold`, all are kept.
 *
 * ACLs are looked up by their encoding, as requests and transactions carry them, so a known ACL is never decoded.
 */
import { type Acl, aclList, openAcl } from '@quorate/protocol/client/acl'
import { spanEquals } from '@quorate/protocol/jute/bytes'
import { encode } from '@quorate/protocol/jute/codec'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { aclSchemes, fixAcl, openPermsOf } from './acl-check.ts'
import { HashedPathMap } from '../store/hashed-path-map.ts'
import { pathHash } from '../store/path-hash.ts'

export const openAclId = -1

const unreferencedMax = 32
/** Nodes store their ACL id in 32 bits. */
const loadedIdMax = 0x7fff_0000
/** Grants nothing to anyone. */
const closedAcl: readonly Acl[] = [{ perms: 0, id: { scheme: 'world', id: 'anyone' } }]

interface AclEntry {
  readonly id: number
  readonly acl: readonly Acl[]
  readonly openPerms: number
  readonly isFinal: boolean
  /** The encoded ACL, starting with its entry count. */
  readonly vector: Uint8Array
  /** Whether this is a placeholder for an ACL whose entries are unknown. */
  readonly isLost: boolean
  references: number
}

export class AclTable {
  readonly #entriesById = new Map<number, AclEntry>()
  readonly #entriesByVector = new HashedPathMap<AclEntry>()
  /** Oldest first. Does not include ACLs that were just loaded. */
  readonly #unreferenced = new Set<AclEntry>()
  readonly #schemes: ReadonlySet<string>
  readonly #openEntry: AclEntry
  /** The results of the last lookups. A write looks up its ACL several times, and mostly has that of the previous write. */
  #lastById: AclEntry
  #lastByVector: AclEntry | undefined
  #nextId = 1
  #holdCount = 0

  /** @param schemes the schemes that this server accepts in requests; see {@link fixAcl} */
  constructor(schemes: ReadonlySet<string> = aclSchemes) {
    this.#schemes = schemes
    this.#openEntry = this.#makeEntry(openAclId, openAcl)
    this.#lastById = this.#openEntry
  }

  /** How many lists there are, without the open ACL of id −1. */
  get size(): number {
    return this.#entriesById.size
  }

  has(id: number): boolean {
    return id === openAclId || this.#entriesById.has(id)
  }

  get(id: number): readonly Acl[] {
    return this.#entry(id).acl
  }

  /** The permission bits that the ACL grants to everyone. A check that these bits satisfy need not read the entries. */
  openPerms(id: number): number {
    return this.#entry(id).openPerms
  }

  /** Whether any client that requests this ACL gets it unchanged: its ids are valid, and it has no `auth` entries or duplicates. */
  isFinal(id: number): boolean {
    return this.#entry(id).isFinal
  }

  /** Returns the ACL's id, assigning one if needed. The caller must reference the ACL before it interns many others. */
  intern(acl: readonly Acl[]): number {
    const vector = encode(aclList, acl)
    const known = this.findVector(vector, 0, vector.length)
    if (known !== undefined) return known
    const entry = this.#makeEntry(this.#nextId, acl, vector)
    this.#add(entry)
    this.#unreferenced.add(entry)
    this.#trim()
    return entry.id
  }

  /** The id of the ACL encoded in `bytes[start, end)`, if the table has it. */
  findVector(bytes: Uint8Array, start: number, end: number): number | undefined {
    let entry = this.#lastByVector
    if (entry === undefined || !spanEquals(entry.vector, bytes, start, end)) {
      entry = this.#entriesByVector.get(pathHash(bytes, start, end), bytes, start, end)
      this.#lastByVector = entry
    }
    if (entry === undefined) return undefined
    // The caller is about to use the ACL, so make it the newest unreferenced one.
    if (entry.references === 0 && this.#unreferenced.delete(entry)) this.#unreferenced.add(entry)
    return entry.id
  }

  /**
   * Returns the id of the ACL encoded in `bytes[start, end)`, assigning one if needed. A null vector is the open ACL with id −1.
   * @throws JuteError when the bytes are not a valid ACL
   */
  internVector(bytes: Uint8Array, start: number, end: number): number {
    const known = this.findVector(bytes, start, end)
    if (known !== undefined) return known
    // The reader of the request, log or snapshot has already checked the length.
    const acl = aclList.decode(new JuteReader(bytes, start, end, { lengthMax: 0x7fff_ffff }))
    return acl === null ? openAclId : this.intern(acl)
  }

  addReference(id: number, count = 1): void {
    if (id === openAclId) return
    const entry = this.#entry(id)
    if (entry.references === 0) this.#unreferenced.delete(entry)
    entry.references += count
  }

  release(id: number): void {
    if (id === openAclId) return
    const entry = this.#entry(id)
    if (entry.references === 0)
      throw new Error(`ACL ${id} was released more often than it was referenced`)
    entry.references--
    if (entry.references > 0) return
    this.#unreferenced.add(entry)
    this.#trim()
  }

  /** No ACL is freed until each call is matched by a call of {@link releaseHold}. */
  hold(): void {
    this.#holdCount++
  }

  releaseHold(): void {
    assertInvariant(this.#holdCount > 0, 'the ACL table is not released without being held')
    this.#holdCount--
    this.#trim()
  }

  /** Adds an ACL from a snapshot's table. Call {@link purgeUnreferenced} after all nodes have referenced their ACLs. */
  load(id: number, acl: readonly Acl[]): void {
    const earlier = this.#entriesById.get(id)
    if (earlier !== undefined) this.#free(earlier)
    this.#add(this.#makeEntry(id, acl))
  }

  /**
   * Adds a placeholder for an ACL that a snapshot's node refers to but its table lacks. This happens if the node was created or given the
   * ACL while Apache ZooKeeper wrote the table, or if Apache ZooKeeper miscounted the ACL's references (ZOOKEEPER-4846). The placeholder
   * grants nothing, and applies until the node's transaction is replayed with the real ACL. The id is never reused.
   *
   * Compatibility: Apache ZooKeeper answers requests for such a node with MarshallingError. It may also assign the id to the next new ACL,
   * which opens the node to that ACL's users. Quorate returns NoAuth, except to a superuser, who can set a new ACL.
   *
   * @returns false if the id is out of range
   */
  loadLost(id: number): boolean {
    if (!Number.isInteger(id) || id < 1 || id > loadedIdMax) return false
    this.#add({ ...this.#makeEntry(id, closedAcl), isLost: true })
    return true
  }

  /** Whether the list is a placeholder from {@link loadLost}. */
  isLost(id: number): boolean {
    return this.#entry(id).isLost
  }

  /** The ids of the placeholder ACLs that nodes still refer to. */
  get lostIds(): readonly number[] {
    return Array.from(this.#entriesById.values())
      .filter(({ isLost, references }) => isLost && references > 0)
      .map(({ id }) => id)
  }

  /** Frees the ACLs that no node refers to. A snapshot from another implementation may have many. */
  purgeUnreferenced(): void {
    for (const entry of this.#entriesById.values()) if (entry.references === 0) this.#free(entry)
  }

  /** Appends the encoded ACL, starting with its entry count. */
  writeVector(writer: JuteWriter, id: number): void {
    writer.writeBytes(this.#entry(id).vector)
  }

  /** Appends the table as a snapshot holds it: an int count, then for each list its id as a long and its encoding. */
  writeTo(writer: JuteWriter): void {
    writer.writeInt(this.#entriesById.size)
    for (const { id, vector } of this.#entriesById.values()) {
      writer.writeLong(id)
      writer.writeBytes(vector)
    }
  }

  /** All lists but the open ACL of id −1. */
  *[Symbol.iterator](): IterableIterator<readonly [id: number, acl: readonly Acl[]]> {
    for (const { id, acl } of this.#entriesById.values()) yield [id, acl]
  }

  #entry(id: number): AclEntry {
    if (id !== this.#lastById.id) this.#lastById = this.#lookUp(id)
    return this.#lastById
  }

  #lookUp(id: number): AclEntry {
    const entry = id === openAclId ? this.#openEntry : this.#entriesById.get(id)
    if (entry === undefined) {
      throw new Error(
        `ACL ${id} is not in the table, which holds ${this.size} lists below id ${this.#nextId}`,
      )
    }
    return entry
  }

  #makeEntry(id: number, acl: readonly Acl[], vector: Uint8Array = encode(aclList, acl)): AclEntry {
    const isFinal = fixAcl(acl, [], this.#schemes)?.length === acl.length
    return { id, acl, openPerms: openPermsOf(acl), isFinal, vector, isLost: false, references: 0 }
  }

  #add(entry: AclEntry): void {
    const { id, vector } = entry
    this.#nextId = Math.max(this.#nextId, id + 1)
    this.#entriesById.set(id, entry)
    const hash = pathHash(vector, 0, vector.length)
    if (this.#entriesByVector.get(hash, vector, 0, vector.length) === undefined)
      this.#entriesByVector.set(hash, vector, 0, vector.length, entry)
  }

  #trim(): void {
    if (this.#holdCount > 0) return
    for (const entry of this.#unreferenced) {
      if (this.#unreferenced.size <= unreferencedMax) return
      this.#free(entry)
    }
  }

  #free(entry: AclEntry): void {
    const { id, vector } = entry
    assertInvariant(entry.references === 0, 'an ACL that is in use keeps its id', id)
    this.#unreferenced.delete(entry)
    this.#entriesById.delete(id)
    this.#lastById = this.#openEntry
    this.#lastByVector = undefined
    const hash = pathHash(vector, 0, vector.length)
    if (this.#entriesByVector.get(hash, vector, 0, vector.length) === entry)
      this.#entriesByVector.delete(hash, vector, 0, vector.length)
  }
}
