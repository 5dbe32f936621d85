/** Corrects the code that esbuild generates for `using`. */

/** esbuild keeps the error of a `using` block in a `var`, so a loop that catches the error gets it again from every later iteration. */
export function withDisposalFixed(code: string): string {
  return code.replaceAll(/(__callDispose\d*\(\w+, \w+, )(\w+)\)/g, '$1[$2, $2 = false][0])')
}
