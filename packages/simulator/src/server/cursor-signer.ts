/** The signer that all simulated servers share. Checksums stand in for an HMAC, because no simulated client computes signatures. */
import { bytesEqual, writeInt32 } from '@quorate/protocol/jute/bytes'
import { crc32 } from '@quorate/protocol/platform/crc32'
import {
  cursorSignatureLength,
  type CursorSigner,
} from '@quorate/replica/change-streams/serving/cursor-signer'

function sign(bytes: Uint8Array): Uint8Array {
  const signature = new Uint8Array(cursorSignatureLength)
  for (let at = 0; at < signature.length; at += 4)
    writeInt32(signature, at, crc32(at, bytes, 0, bytes.length))
  return signature
}

export const cursorSigner: CursorSigner = {
  isSigning: true,
  acceptsUnsigned: false,
  sign,
  verifies: (bytes, signature) => bytesEqual(sign(bytes), signature),
}
