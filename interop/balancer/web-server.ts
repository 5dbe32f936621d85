/** A program that knows nothing of Quorate. It answers with its process ID, and finishes its requests at SIGTERM. */
import { createServer } from 'node:http'

const server = createServer((_request, response) => response.end(String(process.pid)))
server.listen(Number(process.argv[2]), '127.0.0.1')
process.once('SIGTERM', () => server.close())
