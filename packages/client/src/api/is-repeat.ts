/** The option that marks the repeat of a failed removal, for observers. */
export const IS_REPEAT: unique symbol = Symbol('quorate.isRepeat')

export const isRepeat = (options: object): boolean =>
  (options as { readonly [IS_REPEAT]?: true })[IS_REPEAT] === true
