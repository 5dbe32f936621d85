/** The credentials with which a member or a shadow proves itself on the peer ports. */
import { createHmac, randomBytes } from 'node:crypto'
import { ProofGate, type ProofGatePorts } from '@quorate/cluster/peer-proof/proof-gate'
import {
  type ProofCipher,
  ProofPolicy,
  type StoredProof,
} from '@quorate/cluster/peer-proof/proof-policy'
import type { EnsembleConfig } from '@quorate/config/ensemble/ensemble-config'
import { PeerSocketLink } from '../network/peer-ports/peer-socket-link.ts'
import { credentialOf, readJoinSecret } from './join-secret.ts'

const cipher: ProofCipher = {
  nonce: () => randomBytes(24).toString('hex'),
  sign: (key, text) => createHmac('sha256', key).update(text).digest('hex'),
}

/**
 * The key is derived, so that its stored copy does not reveal the secret.
 * @throws ServerError SECURITY_UNUSABLE
 */
export function readLinkKey(secretFile: string | undefined): string | undefined {
  return secretFile && credentialOf(readJoinSecret(secretFile)).sign('quorate link key')
}

export function proofPolicyOf(
  { serverId, identity, peerTls }: EnsembleConfig,
  key: string | undefined,
  stored?: StoredProof,
): ProofPolicy {
  return new ProofPolicy({
    serverId,
    clusterId: identity?.clusterId,
    key,
    stored,
    cipher,
    isCertified: (link) =>
      peerTls?.dialsTls === true && link instanceof PeerSocketLink && link.hasCertificate,
  })
}

/** @throws ServerError SECURITY_UNUSABLE */
export function shadowGates(
  ensemble: EnsembleConfig,
  secretFile: string | undefined,
): (serverId: number, ports: ProofGatePorts) => ProofGate {
  const key = readLinkKey(secretFile)
  return (serverId, ports) => new ProofGate(proofPolicyOf({ ...ensemble, serverId }, key), ports)
}
