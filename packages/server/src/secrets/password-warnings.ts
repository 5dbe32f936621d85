/** What the servers and the commands say about a doubtful password. A warning never quotes the password or gives its length. */
const passwordLengthMin = 12

/**
 * @param text a password, or the content of a file whose first line is one
 * @param source the file's path or the variable's name
 * @param isChosen false for a mere login, whose user may be unable to choose a longer password
 */
export function passwordWarnings(text: string, source: string, isChosen = true): string[] {
  const [password = '', ...rest] = text.split(/[\r\n]/)
  const warnings: string[] = []
  if (rest.some((line) => line.trim() !== ''))
    warnings.push(
      `${source} has several lines, and the first is the password, even if it is a comment. Keep only the password in it.`,
    )
  if (isChosen && password.length < passwordLengthMin)
    warnings.push(
      `The password in ${source} has fewer than ${passwordLengthMin} characters, so it is easy to guess. Create one with: openssl rand -hex 16`,
    )
  return warnings
}
