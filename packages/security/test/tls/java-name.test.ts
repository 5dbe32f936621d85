import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { describe, it } from 'node:test'
import { DevelopmentCa } from '../../src/development-ca.ts'
import { Asn1 } from '@quorate/client/node/certificates/asn1'
import { javaDistinguishedName, javaName } from '../../src/tls/java-name.ts'
import { awkwardNames } from './awkward-names.ts'

describe('a distinguished name', () => {
  it('is the subject of the certificate, most specific part first', async () => {
    const name = String.raw`CN=app,O=Example\, Inc.,C=US`
    const { cert } = await (await DevelopmentCa.create()).issue({ name })
    assert.equal(javaDistinguishedName(new X509Certificate(cert)), name)
  })

  it('is formatted as in Java', () => {
    for (const [encoded, text] of awkwardNames) assert.equal(javaName(new Asn1(encoded)), text)
  })
})
