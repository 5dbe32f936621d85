/** The name of every `codeProbe` call in the source. `npm run generate` writes the list. */
// generated: code probes

export const probeNames: readonly string[] = []

// end of the generated part
