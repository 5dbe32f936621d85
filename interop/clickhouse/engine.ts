/** One ClickHouse engine. It reads a query from each line of standard input, and writes a line with its result. Both are JSON. */
import { createRequire } from 'node:module'
import { createInterface } from 'node:readline'

interface Chdb {
  readonly Session: new (
    path: string,
    options: { readonly connectionArgs: readonly string[] },
  ) => { query(sql: string, format: string): string }
}

const [chdbPath, dataDirectory, ...connectionArgs] = process.argv.slice(2)
const { Session } = createRequire(import.meta.url)(chdbPath!) as Chdb
const session = new Session(dataDirectory!, { connectionArgs })
for await (const line of createInterface({ input: process.stdin })) {
  try {
    console.log(JSON.stringify({ rows: session.query(JSON.parse(line) as string, 'TSV') }))
  } catch (error) {
    console.log(JSON.stringify({ error: String(error) }))
  }
}
