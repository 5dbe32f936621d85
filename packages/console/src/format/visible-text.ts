/** Finds the characters in a user's text that are invisible, or that reorder or break the text around them. */
import { characterName } from '@quorate/admin/v1/client/stray-characters'

const hidden = /(^ | $|(?! )[\p{Cc}\p{Cf}\p{Cs}\p{Z}\p{Default_Ignorable_Code_Point}])/u
const hiddenExceptLayout = /((?![ \t\n])[\p{Cc}\p{Cf}\p{Cs}\p{Z}\p{Default_Ignorable_Code_Point}])/u

/**
 * @param isMultiline leaves tabs, line feeds and a space at either end in the text
 * @returns plain text at even positions, and one hidden character at each odd position
 */
export function splitHidden(text: string, isMultiline = false): string[] {
  return text.split(isMultiline ? hiddenExceptLayout : hidden)
}

/** For places that take only a string, such as a label or a message. */
export function visibleText(text: string): string {
  return splitHidden(text)
    .map((part, index) => (index % 2 === 0 ? part : `‹${characterName(part)}›`))
    .join('')
}
