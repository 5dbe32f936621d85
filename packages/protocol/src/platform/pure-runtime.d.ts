/** The pure functions of the runtime that this package calls. It compiles without Node's types, so that it cannot do I/O. */
declare class TextEncoder {
  encode(text: string): Uint8Array
  encodeInto(text: string, target: Uint8Array): { readonly written: number }
}

declare class TextDecoder {
  constructor(encoding: 'utf-8', options: { readonly ignoreBOM: boolean })
  decode(bytes: Uint8Array): string
}
