import { defaultKeymap, history, historyKeymap, indentWithTab } from '@codemirror/commands'
import {
  bracketMatching,
  foldGutter,
  foldKeymap,
  indentOnInput,
  indentUnit,
  syntaxHighlighting,
} from '@codemirror/language'
import { lintGutter, setDiagnostics, type Diagnostic } from '@codemirror/lint'
import { highlightSelectionMatches, searchKeymap } from '@codemirror/search'
import { Compartment, EditorState, Prec, type Extension } from '@codemirror/state'
import {
  drawSelection,
  EditorView,
  highlightActiveLine,
  highlightActiveLineGutter,
  keymap,
  lineNumbers,
} from '@codemirror/view'
import { classHighlighter } from '@lezer/highlight'
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks'
import type { SyntaxCheckResponse } from '../../../api/configs.ts'
import { WHITESPACE_EXTENSION, enterKeymapFor, editorContentOf } from './whitespace.ts'
import { languageOf } from './syntax-highlight.ts'
import { EDITOR_THEME } from './editor-theme.ts'
import { isEditorFocusRequested } from './focus-request.ts'

interface EditorProps {
  readonly content: string
  readonly type: string
  readonly label: string
  readonly isReadOnly: boolean
  readonly errors: SyntaxCheckResponse['mistakes']
  readonly onEdit: (content: string) => void
  /** Called when the user presses Ctrl+Enter. */
  readonly onDone: () => void
}

/** The editor extensions that do not depend on the config. */
const BASE_EXTENSIONS: Extension = [
  lineNumbers(),
  highlightActiveLineGutter(),
  history(),
  foldGutter(),
  drawSelection(),
  indentUnit.of('  '),
  indentOnInput(),
  bracketMatching(),
  highlightActiveLine(),
  highlightSelectionMatches(),
  lintGutter(),
  WHITESPACE_EXTENSION,
  syntaxHighlighting(classHighlighter),
  keymap.of([...defaultKeymap, ...searchKeymap, ...historyKeymap, ...foldKeymap, indentWithTab]),
  EDITOR_THEME,
]

/**
 * The CodeMirror editor. It lives in a shadow root, where it uses constructed style sheets; the
 * content security policy forbids `style` elements.
 */
export function Editor(props: EditorProps) {
  const host = useRef<HTMLDivElement>(null)
  const view = useRef<EditorView>(undefined)
  const latest = useRef(props)
  latest.current = props
  const compartments = useRef({ language: new Compartment(), reading: new Compartment() })
  const { content, type, isReadOnly, label, errors } = props

  useLayoutEffect(() => {
    if (host.current === null) return undefined
    const root = host.current.shadowRoot ?? host.current.attachShadow({ mode: 'open' })
    const editorView = new EditorView({
      root,
      parent: root,
      state: createState(latest, compartments.current),
    })
    view.current = editorView
    return () => editorView.destroy()
  }, [])
  useLayoutEffect(() => {
    if (view.current !== undefined) replaceText(view.current, content)
  }, [content])
  useEffect(() => {
    const { language, reading } = compartments.current
    const effects = [
      language.reconfigure([enterKeymapFor(type), languageOf(type) ?? []]),
      reading.reconfigure([
        EditorState.readOnly.of(isReadOnly),
        EditorView.contentAttributes.of({ 'aria-label': label, tabindex: '0' }),
      ]),
    ]
    view.current?.dispatch({ effects })
  }, [type, isReadOnly, label])
  useEffect(() => {
    const { state } = view.current ?? {}
    if (state !== undefined)
      view.current?.dispatch(setDiagnostics(state, toDiagnostics(state, errors)))
  }, [errors])
  const shouldFocus = isEditorFocusRequested.value && !isReadOnly
  useEffect(() => {
    if (!shouldFocus) return
    isEditorFocusRequested.value = false
    view.current?.focus()
  }, [shouldFocus])
  return <div ref={host} class="editor" data-typing />
}

function createState(
  latest: { readonly current: EditorProps },
  { language, reading }: { readonly language: Compartment; readonly reading: Compartment },
): EditorState {
  const { content } = latest.current
  const done = (): boolean => {
    latest.current.onDone()
    return true
  }
  return EditorState.create({
    doc: content,
    extensions: [
      // Preserve the line endings of the published content.
      content.includes('\r') ? EditorState.lineSeparator.of(detectLineEnding(content)) : [],
      keymap.of([{ key: 'Mod-Enter', run: done }]),
      BASE_EXTENSIONS,
      EditorView.domEventHandlers({ beforeinput: handleBeforeInput }),
      EditorView.clipboardInputFilter.of(normalizeLineEndings),
      // Take precedence over the default keymap.
      Prec.high(language.of([])),
      reading.of([]),
      EditorView.updateListener.of(({ docChanged, state }) => {
        if (docChanged) latest.current.onEdit(editorContentOf(state))
      }),
    ],
  })
}

/**
 * Inserts typed text directly, to avoid two browser problems. When typing over a selection,
 * Chromium adds inline styles, which violates the content security policy. When a mobile keyboard
 * inserts several lines at once, a line ending elsewhere in the text is lost.
 */
function handleBeforeInput(event: InputEvent, view: EditorView): boolean {
  const { data, inputType, isComposing } = event
  const { state } = view
  const isTextInput = inputType === 'insertText' && data !== null && !isComposing && !state.readOnly
  if (!isTextInput || (state.selection.main.empty && !data.includes('\n'))) return false
  event.preventDefault()
  view.dispatch(state.replaceSelection(normalizeLineEndings(data, state)), {
    userEvent: 'input.type',
    scrollIntoView: true,
  })
  return true
}

/** Converts the line endings of inserted text to those of the document. */
function normalizeLineEndings(text: string, { lineBreak }: EditorState): string {
  return text.replaceAll(/\r\n?|\n/g, lineBreak)
}

function detectLineEnding(content: string): string {
  return /(?<!\r)\n/.test(content) ? '\n' : '\r\n'
}

/** Replaces only the differing range of the document, so that the cursor keeps its position. */
function replaceText(view: EditorView, content: string): void {
  if (editorContentOf(view.state) === content) return
  const next = view.state.toText(content)
  const doc = view.state.doc
  const short = Math.min(doc.length, next.length)
  const a = doc.toString()
  const b = next.toString()
  let from = 0
  while (from < short && a[from] === b[from]) from++
  let end = 0
  while (end < short - from && a.at(-1 - end) === b.at(-1 - end)) end++
  const insert = next.slice(from, next.length - end)
  view.dispatch({ changes: { from, to: doc.length - end, insert } })
}

function toDiagnostics(
  { doc }: EditorState,
  errors: SyntaxCheckResponse['mistakes'],
): readonly Diagnostic[] {
  return errors.map(({ line: number, column, message }) => {
    const line = doc.line(Math.min(Math.max(number, 1), doc.lines))
    const from = Math.min(line.from + Math.max(column - 1, 0), line.to)
    return { from, to: line.to, severity: 'error', message }
  })
}
