/** Reads ASN.1 elements in DER, and in the indefinite-length BER that Bouncy Castle writes into PKCS12 files. */

export const Tag = {
  integer: 0x02,
  objectId: 0x06,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
  context0: 0xa0,
  context3: 0xa3,
} as const

const constructedBit = 0x20
const depthMax = 32

export class Asn1Error extends Error {
  constructor() {
    super('the ASN.1 encoding is damaged or incomplete')
  }
}

/** Every accessor throws Asn1Error if the element does not have the expected form. */
export class Asn1 {
  readonly tag: number
  /** The element with its header. */
  readonly encoded: Buffer
  readonly content: Buffer
  readonly #depth: number

  /** Reads the element at the start of `bytes`. */
  constructor(bytes: Buffer, depth = 0) {
    if (bytes.length < 2 || depth > depthMax) throw new Asn1Error()
    this.tag = bytes[0]!
    this.#depth = depth
    const lengthByte = bytes[1]!
    if (lengthByte === 0x80) {
      let end = 2
      while (bytes[end] !== 0) end += new Asn1(bytes.subarray(end), depth + 1).encoded.length
      if (bytes[end + 1] !== 0) throw new Asn1Error()
      this.content = bytes.subarray(2, end)
      this.encoded = bytes.subarray(0, end + 2)
      return
    }
    const start = 2 + (lengthByte > 0x80 ? lengthByte - 0x80 : 0)
    if (start > 6 || start > bytes.length) throw new Asn1Error()
    const end = start + (start === 2 ? lengthByte : bytes.readUIntBE(2, start - 2))
    if (end > bytes.length) throw new Asn1Error()
    this.content = bytes.subarray(start, end)
    this.encoded = bytes.subarray(0, end)
  }

  get children(): Asn1[] {
    if ((this.tag & constructedBit) === 0) throw new Asn1Error()
    const children: Asn1[] = []
    for (let at = 0; at < this.content.length; at += children.at(-1)!.encoded.length) {
      children.push(new Asn1(this.content.subarray(at), this.#depth + 1))
    }
    return children
  }

  /** Follows a path of child indexes. */
  at(...path: readonly number[]): Asn1 {
    return path.reduce<Asn1>((element, index) => {
      const child = element.children[index]
      if (child === undefined) throw new Asn1Error()
      return child
    }, this)
  }

  /** The bytes of an octet string, which BER may split into parts. */
  get octets(): Buffer {
    if ((this.tag & constructedBit) === 0) return this.content
    return Buffer.concat(this.children.map((part) => part.octets))
  }

  /** A non-negative integer of at most six bytes. */
  get integer(): number {
    const { length } = this.content
    if (this.tag !== Tag.integer || length < 1 || length > 6) throw new Asn1Error()
    return this.content.readUIntBE(0, length)
  }

  /** The object identifier in dotted form. */
  get objectId(): string {
    if (this.tag !== Tag.objectId || this.content.length > 4096) throw new Asn1Error()
    const arcs: bigint[] = []
    let arc = 0n
    for (const byte of this.content) {
      arc = (arc << 7n) | BigInt(byte & 0x7f)
      if (byte >= 0x80) continue
      arcs.push(arc)
      arc = 0n
    }
    const [joined = 0n, ...rest] = arcs
    const first = joined < 80n ? joined / 40n : 2n
    return [first, joined - first * 40n, ...rest].join('.')
  }

  /** Undefined if the element is not a time. */
  get timeMs(): number | undefined {
    if (this.tag !== Tag.utcTime && this.tag !== Tag.generalizedTime) return undefined
    const text = this.content.toString('latin1')
    const century = this.tag === Tag.generalizedTime ? '' : text < '50' ? '20' : '19'
    const timeMs = Date.parse(
      (century + text).replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)/, '$1-$2-$3T$4:$5:'),
    )
    if (Number.isNaN(timeMs)) throw new Asn1Error()
    return timeMs
  }
}

/** The subject of an X.509 certificate. Version 1 certificates have no version field. */
export function subjectOf(certificate: Buffer): Asn1 {
  const signed = new Asn1(certificate).at(0)
  return signed.at(signed.at(0).tag === Tag.context0 ? 5 : 4)
}
