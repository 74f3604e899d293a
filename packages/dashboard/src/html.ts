// Builds markup from tagged templates. Interpolated values become text or attributes, and are never parsed as markup.
import htm from 'htm'
import { h, type VNode } from 'preact'

export type Markup = VNode | VNode[]

export const html: (strings: TemplateStringsArray, ...values: unknown[]) => Markup = htm.bind<VNode>(h)
