/** Colours a value. The highlighter returns a tree of text, so no value is ever parsed as HTML. */
import json from 'highlight.js/lib/languages/json'
import xml from 'highlight.js/lib/languages/xml'
import yaml from 'highlight.js/lib/languages/yaml'
import { createLowlight } from 'lowlight'
import type { ComponentChild } from 'preact'
import { UserText } from '../../../components/user-text.tsx'
import type { Language } from './language.ts'

const lowlight = createLowlight({ json, xml, yaml })
/** The highlighter's time can grow with the square of a line's length. */
const lineLengthMax = 2_000
const lengthMax = 65_536

type Part = ReturnType<typeof lowlight.highlight>['children'][number]

export function highlighted(text: string, language: Language | undefined): ComponentChild {
  const isCheap =
    text.length <= lengthMax && text.split('\n').every((line) => line.length <= lineLengthMax)
  if (language === undefined || !isCheap) return <UserText text={text} isMultiline />
  return lowlight.highlight(language, text).children.map(render)
}

function render(part: Part, index: number): ComponentChild {
  if (part.type === 'text') return <UserText key={index} text={part.value} isMultiline />
  if (part.type !== 'element') return null
  return (
    <span key={index} class={String(part.properties['className']).replaceAll(',', ' ')}>
      {part.children.map(render)}
    </span>
  )
}
