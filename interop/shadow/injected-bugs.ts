/** Preloaded with `--import`: puts three bugs into the code that applies transactions. Only the first two change the digest. */
import { readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'

const file = new URL('../../packages/tree/src/apply/txn-applier.ts', import.meta.url)
const forgottenLines = [
  'nodes.setLong(node, LongField.mtime, moment.timeMs)',
  'state.nodes.setLong(parent, LongField.pzxid, zxid)',
  'this.#state.setAclId(node, this.#aclId(op))',
]

let source = readFileSync(file, 'utf8')
for (const line of forgottenLines) {
  if (source.split(line).length !== 2) throw new Error(`${file.href} must have this once: ${line}`)
  source = source.replace(line, '')
}

registerHooks({
  load: (url, context, nextLoad) =>
    url === file.href
      ? { format: 'module-typescript', source, shortCircuit: true }
      : nextLoad(url, context),
})
