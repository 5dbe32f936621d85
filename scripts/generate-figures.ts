/** The measured figures in the documentation, rendered from the newest results of a benchmark. */
import { Medians } from '../bench/runner/medians.ts'
import { newestResults } from '../bench/runner/results.ts'

/**
 * @param folder under bench/results
 * @param withoutResults the text while that folder has no results
 */
export function renderFigures(
  folder: string,
  render: (medians: Medians) => string,
  withoutResults: string = `No results are recorded in \`bench/results/${folder}\`.`,
): () => string {
  return () => {
    const results = newestResults(folder)
    if (results === undefined) return withoutResults
    return render(new Medians(results))
  }
}
