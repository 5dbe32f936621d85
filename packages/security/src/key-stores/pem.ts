/** Reads PEM files. As in Apache ZooKeeper, a key store is one file with the private key and the certificate chain. */
import { createPrivateKey, type KeyObject } from 'node:crypto'
import { anchorOf } from '@quorate/client/node/certificates/anchor'
import {
  isCertificateBlock,
  isEncryptedKeyBlock,
  isKeyBlock,
  type PemBlock,
  pemBlocks,
} from '@quorate/client/node/certificates/pem-blocks'
import {
  damagedStore,
  type StoreContents,
  StoreError,
  type StoreRequest,
  wrongPassword,
} from './store-contents.ts'

export function readPem(bytes: Buffer, { use, password }: StoreRequest): StoreContents {
  const blocks = pemBlocks(bytes)
  const anchors = blocks.filter(isCertificateBlock).map(anchorOf)
  // `openssl ecparam -genkey` writes the curve, which the key contains too, as a block of its own.
  const skipped = blocks.filter(
    (block) => !isCertificateBlock(block) && !isKeyBlock(block) && block.label !== 'EC PARAMETERS',
  )
  return {
    keys: use === 'key' ? blocks.filter(isKeyBlock).map((block) => keyOf(block, password)) : [],
    certificates: anchors.map(({ certificate }) => certificate),
    anchors,
    skippedLabels: skipped.map(({ label }) => label),
  }
}

function keyOf(block: PemBlock, password: string): KeyObject {
  try {
    return createPrivateKey({ key: block.text, passphrase: password })
  } catch (error) {
    if (!isEncryptedKeyBlock(block)) throw damagedStore()
    if ((error as NodeJS.ErrnoException).code !== 'ERR_OSSL_EVP_UNSUPPORTED') {
      throw wrongPassword(password)
    }
    throw new StoreError(
      'the private key is encrypted with an obsolete cipher. Encrypt it again with openssl pkcs8 -topk8 -v2 aes-256-cbc.',
    )
  }
}
