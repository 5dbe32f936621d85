/** Writes a key and its certificate as a PKCS12 file, which browsers import. node-forge's own writer supports only RSA keys. */
import { createPrivateKey, hash, randomBytes, X509Certificate } from 'node:crypto'
import type { asn1 as Asn1 } from 'node-forge'
import { macOf } from './password-encryption.ts'
import { Id } from './pkcs12.ts'

const sha256Id = '2.16.840.1.101.3.4.2.1'
/** The password is random, so more iterations would add nothing. */
const iterations = 2_048

/** @param pem a private key and its certificate */
export async function writePkcs12(pem: string, name: string, password: string): Promise<Buffer> {
  const { asn1 } = (await import('node-forge')).default
  const { Class, Type } = asn1
  const primitive = (type: Asn1.Type, value: string) =>
    asn1.create(Class.UNIVERSAL, type, false, value)
  const sequence = (...parts: Asn1.Asn1[]) =>
    asn1.create(Class.UNIVERSAL, Type.SEQUENCE, true, parts)
  const set = (...parts: Asn1.Asn1[]) => asn1.create(Class.UNIVERSAL, Type.SET, true, parts)
  const id = (text: string) => primitive(Type.OID, asn1.oidToDer(text).getBytes())
  const integer = (value: number) => primitive(Type.INTEGER, asn1.integerToDer(value).getBytes())
  const octets = (bytes: Buffer) => primitive(Type.OCTETSTRING, bytes.toString('binary'))
  const explicit = (part: Asn1.Asn1) => asn1.create(Class.CONTEXT_SPECIFIC, 0, true, [part])
  const encoded = (part: Asn1.Asn1) => Buffer.from(asn1.toDer(part).getBytes(), 'binary')
  const data = (bytes: Buffer) => sequence(id(Id.data), explicit(octets(bytes)))

  const certificate = new X509Certificate(pem).raw
  const encryption = { cipher: 'aes-256-cbc', passphrase: password }
  const key = createPrivateKey(pem).export({ type: 'pkcs8', format: 'der', ...encryption })
  const attributes = set(
    sequence(id(Id.friendlyName), set(primitive(Type.BMPSTRING, name))),
    sequence(id(Id.localKeyId), set(octets(hash('sha1', certificate, 'buffer')))),
  )
  const bags = [
    sequence(
      id(Id.certificateBag),
      explicit(sequence(id(Id.x509Certificate), explicit(octets(certificate)))),
      attributes,
    ),
    sequence(id(Id.encryptedKeyBag), explicit(asn1.fromDer(key.toString('binary'))), attributes),
  ]
  const content = encoded(sequence(...bags.map((bag) => data(encoded(sequence(bag))))))
  const salt = randomBytes(16)
  const mac = await macOf(content, { password, salt, iterations })
  const digest = sequence(sequence(id(sha256Id), primitive(Type.NULL, '')), octets(mac))
  return encoded(
    sequence(integer(3), data(content), sequence(digest, octets(salt), integer(iterations))),
  )
}
