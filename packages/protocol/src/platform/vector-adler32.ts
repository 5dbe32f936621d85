/** Loads the routine of vector-adler32.wat. */
import { toUint8Array } from 'js-base64'

export const vectorBytesMax = 4_096

export interface VectorAdler32 {
  readonly block: Uint8Array
  /** Continues `seed` over the first 16 to {@link vectorBytesMax} bytes of the block. */
  readonly adler32: (seed: number, length: number) => number
}

/** Only the browser's types declare WebAssembly. */
declare const WebAssembly: {
  Module: new (bytes: Uint8Array) => object
  Instance: new (module: object) => {
    exports: { adler32: VectorAdler32['adler32']; memory: { buffer: ArrayBuffer } }
  }
}

// generated: assembled routine

const assembled =
  'AGFzbQEAAAABDAJgAXsBf2ACf38BfwMDAgABBQQBAQEBBxQCBm1lbW9yeQIAB2FkbGVyMzIAAQqLAgIZACAA/RsAIAD9GwFqIAD9GwIgAP0bA2pqC+4BAgR/CHsgAEH//wNxIQIgAEEQdiEDIAFBcHEhBUGAIP0ABAAhBkGQIP0ABAAhB0GgIP0ABAAhCANAIAT9AgMAIQkgBP0CAwghCiAMIAv9rgEhDCALIAkgCv2OASAG/boB/a4BIQsgDSAJIAf9ugEgCiAI/boB/a4B/a4BIQ0gBEEQaiEEIAQgBUkNAAsgDSAMQQT9qwH9rgEhDSADIAIgBWxqIQMgAyANEABqIQMgAiALEABqIQIDQCAEIAFJBEAgAiAELQAAaiECIAMgAmohAyAEQQFqIQQMAQsLIANB8f8DcEEQdCACQfH/A3ByCws3AQBBgCALMAEAAQABAAEAAQABAAEAAQAQAA8ADgANAAwACwAKAAkACAAHAAYABQAEAAMAAgABAA=='

// end of the generated part

export function loadVectorAdler32(): VectorAdler32 {
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(toUint8Array(assembled)))
  return { block: new Uint8Array(exports.memory.buffer), adler32: exports.adler32 }
}
