/** The table of the container image's variables, from the file that the image reads. */
import { readText } from './repository.ts'

export function renderImageVariables(): string {
  const lines = readText('deploy/image/libexec/variables.txt').match(/^[^#\n].*/gm)!
  const rows = lines.map((line) => `|${line.split(/ +/).map(cellOf).join('|')}|`)
  return ['|Setting|Official|Bitnami|Confluent|', '|---|---|---|---|', ...rows].join('\n')
}

function cellOf(word: string): string {
  if (word === '-') return ''
  return word.startsWith('(') ? `*${word.slice(1, -1).replaceAll('-', ' ')}*` : `\`${word}\``
}
