/** Plays every transcript of this folder. With REWRITE=1 in the environment the traces that were seen are written into the files. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import type { TranscriptPlayer } from './transcript.ts'
import { ElectionTranscript } from './election-transcript.ts'
import { EnsembleTranscript } from './ensemble-transcript.ts'
import { RuleTranscript } from './rule-transcript.ts'

const isRewriting = process.env['REWRITE'] === '1'

/** The player for each first word of a transcript's file name. */
const players: Readonly<Record<string, () => TranscriptPlayer>> = {
  election: () => new ElectionTranscript(),
  paxos: () => new EnsembleTranscript('paxos'),
  raft: () => new EnsembleTranscript('raft'),
  rules: () => new RuleTranscript(),
  zab: () => new EnsembleTranscript(),
}

for (const name of readdirSync(import.meta.dirname).toSorted()) {
  if (!name.endsWith('.txt')) continue
  test(`the transcript ${name} is what happens`, () => {
    const path = join(import.meta.dirname, name)
    const text = readFileSync(path, 'utf8')
    const seen = players[name.split('-')[0]]().play(text)
    if (isRewriting) writeFileSync(path, seen)
    else assert.equal(seen, text)
  })
}
