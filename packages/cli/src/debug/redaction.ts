/** Servers hide the settings that are meant to be secret. This hides the secrets that a mistake has put into another setting or a message. */

const patterns: readonly RegExp[] = [
  // The login and the query of a URL. One that was mistaken for a path has a single slash.
  /(\w:\/\/?)\S{1,2048}(?=@)/g,
  /(\w:\/[^\s?]{0,2048}\?)\S+/g,
  /((?:token|key|secret|password)=).+/gi,
  // Unless sessions are protected, the password of a session can be computed from its ID.
  /(session )0x[\da-f]+/gi,
]

export function redactedText(text: string): string {
  return patterns.reduce((rest, pattern) => rest.replace(pattern, '$1<hidden>'), text)
}

export function redactedJson(json: unknown): string {
  return `${JSON.stringify(json, redactedField, 2)}\n`
}

function redactedField(key: string, value: unknown): unknown {
  return typeof value !== 'string' ? value : key === 'session' ? '<hidden>' : redactedText(value)
}
