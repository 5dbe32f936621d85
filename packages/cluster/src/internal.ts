/** What only Quorate's other packages need. It is unsupported, and may change in any release. */
export { isProofLine } from './peer-proof/proof-lines.ts'
export { ProofGate, type ProofGatePorts } from './peer-proof/proof-gate.ts'
export { type ProofCipher, ProofPolicy, type StoredProof } from './peer-proof/proof-policy.ts'
export { type ProofStore, ProofWatch } from './peer-proof/proof-watch.ts'
export { type Check, isCount, isText, listOf, parseJson, shape } from './json-shapes.ts'
