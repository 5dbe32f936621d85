/** Finds the word that a misspelt word was meant to be. */

/** Returns the closest candidate, ignoring case, or undefined if none is within `distanceMax` edits. */
export function nearestWord(
  word: string,
  candidates: readonly string[],
  distanceMax: number,
): string | undefined {
  let nearest: string | undefined
  let best = distanceMax + 1
  for (const candidate of candidates) {
    const distance = editDistance(word.toLowerCase(), candidate.toLowerCase(), best)
    if (distance < best) {
      best = distance
      nearest = candidate
    }
  }
  return nearest
}

/** Counts insertions, deletions, replacements and swaps of adjacent letters. The result is exact only below `limit`. */
function editDistance(a: string, b: string, limit: number): number {
  if (Math.abs(a.length - b.length) >= limit) return limit
  let older: readonly number[] = []
  let row = Array.from({ length: b.length + 1 }, (_, i) => i)
  for (let i = 1; i <= a.length; i++) {
    const next = [i]
    for (let j = 1; j <= b.length; j++) {
      const replaced = row[j - 1]! + (a[i - 1] === b[j - 1] ? 0 : 1)
      const isSwap = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]
      next.push(
        Math.min(replaced, row[j]! + 1, next[j - 1]! + 1, isSwap ? older[j - 2]! + 1 : limit),
      )
    }
    older = row
    row = next
  }
  return row[b.length]!
}
