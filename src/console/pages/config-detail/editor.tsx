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
import {
  Compartment,
  EditorState,
  Prec,
  Transaction,
  type ChangeSpec,
  type Extension,
  type Text,
} from '@codemirror/state'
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
import { diffLineHunks } from './line-diff.ts'
import { languageOf } from './syntax-highlight.ts'
import { EDITOR_THEME } from './editor-theme.ts'
import { isEditorFocusRequested } from './focus-request.ts'

interface EditorProps {
  readonly content: string
  readonly type: string
  readonly label: string
  readonly isReadOnly: boolean
  /** False if `content` is the published text, so that the user has no typing to undo. */
  readonly hasDraft: boolean
  readonly errors: SyntaxCheckResponse['mistakes']
  readonly onEdit: (content: string) => void
  /** Called when the user presses Ctrl+Enter. */
  readonly onDone: () => void
}

/** The parts of the editor's configuration that change while it is open. */
const LANGUAGE = new Compartment()
const READING = new Compartment()
const LINE_ENDING = new Compartment()
const UNDO_HISTORY = new Compartment()

/** The editor extensions that do not depend on the config. */
const BASE_EXTENSIONS: Extension = [
  lineNumbers(),
  highlightActiveLineGutter(),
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
  const { content, type, isReadOnly, label, errors } = props

  useLayoutEffect(() => {
    if (host.current === null) return undefined
    const root = host.current.shadowRoot ?? host.current.attachShadow({ mode: 'open' })
    const editorView = new EditorView({
      root,
      parent: root,
      state: createState(latest),
    })
    view.current = editorView
    return () => editorView.destroy()
  }, [])
  useLayoutEffect(() => {
    if (view.current !== undefined) replaceText(view.current, latest.current)
  }, [content])
  useEffect(() => {
    const effects = [
      LANGUAGE.reconfigure([enterKeymapFor(type), languageOf(type) ?? []]),
      READING.reconfigure([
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

function createState(latest: { readonly current: EditorProps }): EditorState {
  const { content } = latest.current
  const done = (): boolean => {
    latest.current.onDone()
    return true
  }
  return EditorState.create({
    doc: content,
    extensions: [
      LINE_ENDING.of(lineEndingOf(content)),
      UNDO_HISTORY.of(history()),
      keymap.of([{ key: 'Mod-Enter', run: done }]),
      BASE_EXTENSIONS,
      EditorView.domEventHandlers({ beforeinput: handleBeforeInput }),
      EditorView.clipboardInputFilter.of(normalizeLineEndings),
      // Take precedence over the default keymap.
      Prec.high(LANGUAGE.of([])),
      READING.of([]),
      EditorView.updateListener.of(({ transactions, state }) => {
        const isTyped = transactions.some(
          (change) => change.docChanged && !change.annotation(Transaction.remote),
        )
        if (isTyped) latest.current.onEdit(editorContentOf(state))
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

/** Returns the extension that preserves the line endings of `content`. */
function lineEndingOf(content: string): Extension {
  if (!content.includes('\r')) return []
  return EditorState.lineSeparator.of(/(?<!\r)\n/.test(content) ? '\n' : '\r\n')
}

/**
 * Shows a text that the user has not typed in this editor, such as a colleague's merged change.
 *
 * The change creates no draft, and stays out of the undo history, so that Ctrl+Z undoes only the
 * user's own typing. Only the differing lines are replaced. The cursor then keeps its place, and
 * the typing between two changed lines can still be undone.
 */
function replaceText(view: EditorView, { content, hasDraft }: EditorProps): void {
  if (editorContentOf(view.state) === content) return
  view.dispatch({ effects: LINE_ENDING.reconfigure(lineEndingOf(content)) })
  view.dispatch({
    changes: changedLines(view.state.doc, view.state.toText(content)),
    annotations: [Transaction.remote.of(true), Transaction.addToHistory.of(false)],
  })
  if (hasDraft) return
  // The typing of a discarded draft is gone. Removing the extension forgets its history.
  view.dispatch({ effects: UNDO_HISTORY.reconfigure([]) })
  view.dispatch({ effects: UNDO_HISTORY.reconfigure(history()) })
}

function changedLines(before: Text, after: Text): ChangeSpec {
  return diffLineHunks(linesOf(before), linesOf(after)).map(({ fromA, toA, fromB, toB }) => ({
    from: startOfLine(before, fromA),
    to: startOfLine(before, toA),
    insert: after.slice(startOfLine(after, fromB), startOfLine(after, toB)),
  }))
}

/** Returns the lines with their line breaks, so that the last line differs if one is appended. */
function linesOf(text: Text): readonly string[] {
  return text.toJSON().map((line, index) => (index + 1 < text.lines ? `${line}\n` : line))
}

/** Returns the offset of a line, counted from 0. The line after the last starts at the end. */
function startOfLine(text: Text, index: number): number {
  return index < text.lines ? text.line(index + 1).from : text.length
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
