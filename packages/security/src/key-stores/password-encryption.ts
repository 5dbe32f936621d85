/**
 * The password-based schemes of PKCS12 files: PBES2 (RFC 8018) and the older ones of RFC 7292. Key derivation is slow by design, so it
 * runs in the thread pool or in short slices.
 */
import {
  createDecipheriv,
  createHmac,
  getCipherInfo,
  hash,
  pbkdf2,
  timingSafeEqual,
} from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { promisify } from 'node:util'
import { type Asn1, Tag } from '@quorate/client/node/certificates/asn1'
import { StoreError, wrongPassword } from './store-contents.ts'

/** Java has the same limit. */
const iterationsMax = 5_000_000
const iterationsPerSlice = 500
const Purpose = { key: 1, iv: 2, mac: 3 } as const
const pbes2Id = '1.2.840.113549.1.5.13'

const digests = new Map([
  ['1.3.14.3.2.26', 'sha1'],
  ['2.16.840.1.101.3.4.2.4', 'sha224'],
  ['2.16.840.1.101.3.4.2.1', 'sha256'],
  ['2.16.840.1.101.3.4.2.2', 'sha384'],
  ['2.16.840.1.101.3.4.2.3', 'sha512'],
])
const hmacDigests = new Map([
  ['1.2.840.113549.2.7', 'sha1'],
  ['1.2.840.113549.2.8', 'sha224'],
  ['1.2.840.113549.2.9', 'sha256'],
  ['1.2.840.113549.2.10', 'sha384'],
  ['1.2.840.113549.2.11', 'sha512'],
])
const keyDerivations = new Map([['1.2.840.113549.1.5.12', promisify(pbkdf2)]])
const pbes2Ciphers = new Map([
  ['2.16.840.1.101.3.4.1.2', 'aes-128-cbc'],
  ['2.16.840.1.101.3.4.1.22', 'aes-192-cbc'],
  ['2.16.840.1.101.3.4.1.42', 'aes-256-cbc'],
  ['1.2.840.113549.3.7', 'des-ede3-cbc'],
])
const legacyCiphers = new Map([
  ['1.2.840.113549.1.12.1.3', { cipher: 'des-ede3-cbc', keyBytes: 24 }],
  ['1.2.840.113549.1.12.1.4', { cipher: 'des-ede-cbc', keyBytes: 16 }],
  ['1.2.840.113549.1.12.1.5', { cipher: 'rc2', keyBytes: 16 }],
  ['1.2.840.113549.1.12.1.6', { cipher: 'rc2', keyBytes: 5 }],
])

/** @throws StoreError unless `macData` authenticates `content` with this password */
export async function verifyMac(macData: Asn1, content: Buffer, password: string): Promise<void> {
  const digest = lookUp(digests, macData.at(0, 0, 0))
  const expected = macData.at(0, 1).octets
  const iterations = macData.children.length > 2 ? iterationsOf(macData.at(2)) : 1
  const derivation = { password, digest, salt: macData.at(1).octets, iterations }
  const key = await deriveLegacyKey(derivation, Purpose.mac, hash(digest, '', 'buffer').length)
  const actual = createHmac(digest, key).update(content).digest()
  if (actual.length !== expected.length || !timingSafeEqual(actual, expected)) {
    throw wrongPassword(password)
  }
}

/** The MAC of a file that is being written, with SHA-256. */
export async function macOf(
  content: Buffer,
  derivation: Omit<Derivation, 'digest'>,
): Promise<Buffer> {
  const key = await deriveLegacyKey({ ...derivation, digest: 'sha256' }, Purpose.mac, 32)
  return createHmac('sha256', key).update(content).digest()
}

/** @throws StoreError */
export async function decrypt(algorithm: Asn1, data: Buffer, password: string): Promise<Buffer> {
  const { cipher, key, iv } =
    algorithm.at(0).objectId === pbes2Id
      ? await pbes2Key(algorithm.at(1), password)
      : await legacyKey(algorithm, password)
  if (cipher === 'rc2') return decryptRc2(key, iv, data, password)
  const decipher = createDecipheriv(cipher, key, iv)
  try {
    return Buffer.concat([decipher.update(data), decipher.final()])
  } catch {
    throw wrongPassword(password)
  }
}

async function pbes2Key(parameters: Asn1, password: string) {
  const derive = lookUp(keyDerivations, parameters.at(0, 0))
  const cipher = lookUp(pbes2Ciphers, parameters.at(1, 0))
  const derivation = parameters.at(0, 1)
  const hmac = derivation.children.slice(2).find(({ tag }) => tag === Tag.sequence)
  const key = await derive(
    password,
    derivation.at(0).octets,
    iterationsOf(derivation.at(1)),
    getCipherInfo(cipher)!.keyLength,
    hmac === undefined ? 'sha1' : lookUp(hmacDigests, hmac.at(0)),
  )
  return { cipher, key, iv: parameters.at(1, 1).octets }
}

async function legacyKey(algorithm: Asn1, password: string) {
  const { cipher, keyBytes } = lookUp(legacyCiphers, algorithm.at(0))
  const iterations = iterationsOf(algorithm.at(1, 1))
  const derivation = { password, digest: 'sha1', salt: algorithm.at(1, 0).octets, iterations }
  return {
    cipher,
    key: await deriveLegacyKey(derivation, Purpose.key, keyBytes),
    iv: await deriveLegacyKey(derivation, Purpose.iv, 8),
  }
}

interface Derivation {
  readonly password: string
  readonly digest: string
  readonly salt: Buffer
  readonly iterations: number
}

/** RFC 7292, appendix B.2. */
async function deriveLegacyKey(
  { password, digest, salt, iterations }: Derivation,
  purpose: number,
  length: number,
): Promise<Buffer> {
  const blockBytes = digest === 'sha384' || digest === 'sha512' ? 128 : 64
  const repeated = (bytes: Buffer): Buffer =>
    Buffer.alloc(Math.ceil(bytes.length / blockBytes) * blockBytes, bytes)
  const secret = Buffer.from(`${password}\0`, 'utf16le').swap16()
  const input = Buffer.concat([Buffer.alloc(blockBytes, purpose), repeated(salt), repeated(secret)])
  let key = Buffer.alloc(0)
  while (key.length < length) {
    let part: Buffer = input
    for (let round = 1; round <= iterations; round++) {
      part = hash(digest, part, 'buffer')
      if (round % iterationsPerSlice === 0) await setImmediate()
    }
    key = Buffer.concat([key, part])
    // Add the repeated digest plus one to each block of salt and password, as big-endian integers.
    for (let block = blockBytes; block < input.length; block += blockBytes) {
      for (let at = blockBytes - 1, carry = 1; at >= 0; at--, carry >>= 8) {
        carry += input[block + at]! + part[at % part.length]!
        input[block + at] = carry & 0xff
      }
    }
  }
  return key.subarray(0, length)
}

/** Java 8 and OpenSSL 1 encrypt certificates with RC2, which Node no longer offers. */
async function decryptRc2(
  key: Buffer,
  iv: Buffer,
  data: Buffer,
  password: string,
): Promise<Buffer> {
  const { rc2, util } = (await import('node-forge')).default
  const decipher = rc2.createDecryptionCipher(key.toString('latin1'), key.length * 8)
  decipher.start(iv.toString('latin1'))
  for (let at = 0; at < data.length; at += 4096) {
    decipher.update(util.createBuffer(data.toString('latin1', at, at + 4096)))
    await setImmediate()
  }
  if (!decipher.finish()) throw wrongPassword(password)
  return Buffer.from(decipher.output.getBytes(), 'latin1')
}

function iterationsOf({ integer }: Asn1): number {
  if (integer >= 1 && integer <= iterationsMax) return integer
  throw new StoreError(
    `its key derivation has ${integer} iterations, and the limit is ${iterationsMax}. Export it again with fewer.`,
  )
}

function lookUp<Value>(table: ReadonlyMap<string, Value>, { objectId }: Asn1): Value {
  const value = table.get(objectId)
  if (value !== undefined) return value
  throw new StoreError(
    `it is protected with an unsupported algorithm (OID ${objectId}). Export it again with AES and an SHA-256 MAC, or as PEM.`,
  )
}
