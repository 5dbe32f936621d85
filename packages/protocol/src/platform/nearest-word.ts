/** Finds the word that a misspelt word was meant to be. */
import editDistance from 'damerau-levenshtein'

/** Returns the closest candidate, ignoring case, or undefined if none is within `distanceMax` edits. A swap of two adjacent letters is one edit. */
export function nearestWord(
  word: string,
  candidates: readonly string[],
  distanceMax: number,
): string | undefined {
  let nearest: string | undefined
  let best = distanceMax + 1
  for (const candidate of candidates) {
    // The library takes memory for the square of the length, and the word may be of any length.
    if (Math.abs(word.length - candidate.length) >= best) continue
    const distance = editDistance(word.toLowerCase(), candidate.toLowerCase()).steps
    if (distance < best) {
      best = distance
      nearest = candidate
    }
  }
  return nearest
}
