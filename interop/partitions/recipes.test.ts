/** A short run with one engine. `npm run interop -- partitions` makes longer ones with all. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runRecipes } from './recipe-run.ts'

const killCount = 3

test(
  "kazoo's and Curator's locks, elections and queues work while units move and servers are killed",
  { timeout: 480_000 },
  async (t) => {
    const { problems, figures, keptAt } = await runRecipes({ consensus: 'zab', killCount })
    t.diagnostic([...figures].map(([name, count]) => `${count} ${name}`).join(', '))
    assert.deepEqual(problems, [], `${problems.join('\n')}\njournals and logs: ${keptAt}`)
    assert.equal(figures.get('kills'), killCount)
    assert.ok(figures.get('moves by the command')! > 0)
  },
)
