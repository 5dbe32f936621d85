import assert from 'node:assert/strict'
import { createHash, X509Certificate } from 'node:crypto'
import { describe, it } from 'node:test'
import * as fc from 'fast-check'
import { DevelopmentCa } from '../../src/development-ca.ts'
import { readStore } from '../../src/key-stores/read-store.ts'
import { readRevocationLists } from '../../src/key-stores/revocation-lists.ts'
import { StoreError } from '../../src/key-stores/store-contents.ts'
import { trustedBlock } from '../tls/bare-certificates.ts'

const ca = await DevelopmentCa.create({ name: 'root' })
const { raw } = new X509Certificate(ca.cert)
const seeded = { seed: 22, numRuns: 300 }

const hex = (text: string): Buffer => Buffer.from(text, 'hex')
const length = (bytes: Buffer): Buffer => hex(bytes.length.toString(16).padStart(8, '0'))
const definite = (tag: number, bytes: Buffer): Buffer =>
  Buffer.concat([Buffer.of(tag, 0x84), length(bytes), bytes])
const indefinite = (tag: number, ...parts: readonly Buffer[]): Buffer =>
  Buffer.concat([Buffer.of(tag, 0x80), ...parts, hex('0000')])
const typed = (id: string, value: Buffer): Buffer =>
  indefinite(0x30, definite(6, hex(`2a864886f70d01${id}`)), indefinite(0xa0, value))
const split = (bytes: Buffer): Buffer =>
  indefinite(0x24, definite(4, bytes.subarray(0, 9)), definite(4, bytes.subarray(9)))

/** A PKCS12 trust store in BER. The stores of keytool and openssl are tested in interop/security. */
function pkcs12(): Buffer {
  const bag = typed('0c0a0103', typed('091601', definite(4, raw)))
  const part = typed('0701', split(indefinite(0x30, bag)))
  return indefinite(0x30, hex('020103'), typed('0701', split(indefinite(0x30, part))))
}

/** A JKS trust store with an empty password. */
function jks(): Buffer {
  const header = hex(`feedfeed000000020000000100000002000161${'00'.repeat(8)}0005`)
  const body = Buffer.concat([header, Buffer.from('X.509'), length(raw), raw])
  return Buffer.concat([body, createHash('sha1').update('Mighty Aphrodite').update(body).digest()])
}

/** Truncates `bytes` or changes one byte. */
function damaged(bytes: Buffer): fc.Arbitrary<Buffer> {
  return fc
    .tuple(fc.nat(bytes.length - 1), fc.option(fc.nat(255)))
    .map(([at, byte]) =>
      byte === null ? bytes.subarray(0, at) : Buffer.from(bytes).fill(byte, at, at + 1),
    )
}

const survivesSettings = (input: Buffer): Promise<boolean> =>
  readStore(Buffer.from(trustedBlock(ca, input.toString('hex'))), {
    use: 'trust',
    password: '',
  }).then(
    ({ certificates }) => certificates.join('') === ca.cert,
    (error: unknown) => error instanceof StoreError,
  )

describe('reading a store', () => {
  const request = { use: 'trust', password: '' } as const
  for (const [format, bytes] of Object.entries({
    PEM: Buffer.from(ca.cert),
    DER: raw,
    PKCS12: pkcs12(),
    JKS: jks(),
  })) {
    it(`detects ${format}`, async () => {
      const { certificates } = await readStore(bytes, request)
      assert.deepEqual(certificates.map(String), [ca.cert])
    })

    it(`never accepts a damaged ${format} file with more certificates, and fails only with StoreError`, () =>
      fc.assert(
        fc.asyncProperty(damaged(bytes), (input) =>
          readStore(input, request).then(
            ({ certificates }) => certificates.length <= 1,
            (error) => error instanceof StoreError,
          ),
        ),
        seeded,
      ))
  }

  it('checks the password of a JKS file', () =>
    assert.rejects(readStore(jks(), { use: 'trust', password: 'x' }), /password is wrong/))

  it('keeps the certificate or fails with StoreError if trust settings are damaged', () => {
    const settings = Buffer.from('3018300a06082b06010505070301a00a06082b06010505070302', 'hex')
    return fc.assert(fc.asyncProperty(damaged(settings), survivesSettings), seeded)
  })

  it('refuses deep nesting', () =>
    assert.rejects(
      readStore(Buffer.alloc(100_000, hex('3080')), { use: 'trust', password: '' }),
      /damaged/,
    ))
})

const isHandled = (input: Buffer): boolean => {
  try {
    return readRevocationLists(input).lists.length === 1
  } catch (error) {
    return error instanceof StoreError
  }
}

describe('reading revocation lists', () => {
  it('accepts PEM and DER, and fails only with StoreError', async () => {
    const pem = await ca.crl([], new Date('2051-02-03T04:05:06Z'))
    const der = Buffer.from(pem.replaceAll(/-----.*-----/g, ''), 'base64')
    assert.deepEqual(readRevocationLists(der), readRevocationLists(Buffer.from(pem)))
    assert.equal(readRevocationLists(der).lists[0].expiresAtMs, Date.parse('2051-02-03T04:05:06Z'))
    fc.assert(fc.property(damaged(der), isHandled), seeded)
  })
})
