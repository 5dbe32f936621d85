/** Servers hide the settings that are meant to be secret. This hides the secrets that a mistake has put into another setting or a message. */

const patterns: readonly RegExp[] = [
  // The login and the query of a URL. One that was mistaken for a path has a single slash.
  /(\w:\/\/?)\S{1,2048}(?=@)/g,
  /(\w:\/[^\s?]{0,2048}\?)\S+/g,
  /((?:token|key|secret|password)=).+/gi,
  // Unless sessions are protected, the password of a session can be computed from its ID.
  /(session )0x[\da-f]+/gi,
]

/** A check and a log also quote what they could not understand, and may name a session in any form. */
const outputPatterns: readonly RegExp[] = [
  /(\b[A-Z][A-Z\d_]+=).+/g,
  /(unknown key )\S+/g,
  /(, ignoring: ).+/g,
  /(session(?:Id)?["':= ]+)0x[\da-f]+/gi,
  // A zxid is shorter, unless its epoch is above 65,535.
  /(\b)0x[\da-f]{13,}/g,
]

export function redactedOutput(text: string): string {
  return redactedText(hide(text, outputPatterns))
}

export function redactedText(text: string): string {
  return hide(text, patterns)
}

function hide(text: string, secrets: readonly RegExp[]): string {
  return secrets.reduce((rest, pattern) => rest.replace(pattern, '$1<hidden>'), text)
}

export function redactedJson(json: unknown): string {
  return `${JSON.stringify(json, redactedField, 2)}\n`
}

function redactedField(key: string, value: unknown): unknown {
  return typeof value !== 'string' ? value : key === 'session' ? '<hidden>' : redactedText(value)
}
