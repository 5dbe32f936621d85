/** Encoded names and their text in Java. interop/security/key-stores.test.ts checks the same table against a real JVM. */

function element(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts)
  return Buffer.concat([Buffer.of(tag, content.length), content])
}

const ids = {
  CN: '550403',
  serialNumber: '550405',
  C: '550406',
  L: '550407',
  ST: '550408',
  STREET: '550409',
  O: '55040a',
  OU: '55040b',
  UID: '0992268993f22c640101',
  DC: '0992268993f22c640119',
  email: '2a864886f70d010901',
  large: '883783ffffffffffffffff7f',
}

function attribute(type: keyof typeof ids, value: string | Buffer, tag = 0x0c): Buffer {
  return element(0x30, element(6, Buffer.from(ids[type], 'hex')), element(tag, Buffer.from(value)))
}

const name = (...parts: readonly Buffer[]): Buffer =>
  element(0x30, ...parts.map((part) => element(0x31, part)))
const common = (value: string | Buffer, tag?: number): Buffer => name(attribute('CN', value, tag))

export const awkwardNames: readonly (readonly [encoded: Buffer, text: string])[] = [
  [name(), ''],
  [
    name(attribute('C', 'US', 0x13), attribute('O', 'Ex, Inc.'), attribute('CN', 'app')),
    String.raw`CN=app,O=Ex\, Inc.,C=US`,
  ],
  [
    name(
      attribute('DC', 'd', 0x16),
      ...(['ST', 'L', 'STREET', 'OU', 'UID'] as const).map((type) => attribute(type, 'x')),
    ),
    'UID=x,OU=x,STREET=x,L=x,ST=x,DC=d',
  ],
  [
    name(Buffer.concat([attribute('OU', 'b'), attribute('CN', 'aa')]), attribute('CN', 'c')),
    'CN=c,OU=b+CN=aa',
  ],
  [name(attribute('email', 'a@b.c', 0x16)), '1.2.840.113549.1.9.1=#16056140622e63'],
  [name(attribute('serialNumber', '42', 0x13)), '2.5.4.5=#13023432'],
  [name(attribute('large', 'x')), '2.999.36893488147419103231=#0c0178'],
  [common('#a=b+c<d>e;f"g\\h#/'), String.raw`CN=\#a\=b\+c\<d\>e\;f\"g\\h\#/`],
  [common('  a  b  '), String.raw`CN=\ \ a  b\ \ `],
  [common('  '), String.raw`CN=\ \ `],
  [common(''), 'CN='],
  [common('\ra\0b\n\r'), 'CN=\\\ra\\00b\n\\\r'],
  [common('Müller 東京 😀 '), String.raw`CN=Müller 東京 😀\ `],
  [common('\uFEFFa'), 'CN=\uFEFFa'],
  [common(Buffer.from('Müller', 'latin1'), 0x14), 'CN=M\uFFFDller'],
  [common(Buffer.from('Mü東', 'utf16le').swap16(), 0x1e), 'CN=\\00M\\00\uFFFDgq'],
  [common(Buffer.from('00000041', 'hex'), 0x1c), 'CN=#1c0400000041'],
  [common('12', 0x12), 'CN=#12023132'],
]
