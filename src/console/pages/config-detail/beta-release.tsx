import { useRef, useState } from 'preact/hooks'
import type { ConfigResponse } from '../../../api/configs.ts'
import { apiGet } from '../../api/client.ts'
import { mayWriteConfigs } from '../../api/me.ts'
import { goTo } from '../../shell/router.ts'
import { toastOnError } from '../../shell/error-toast.ts'
import { shellTexts } from '../../shell/texts.ts'
import { toast } from '../../shell/toast.tsx'
import { Button } from '../../components/button.tsx'
import { FormField } from '../../components/form-dialog.tsx'
import { Icon } from '../../components/icon.tsx'
import { CONFIG_API, endBetaRelease, postConfig } from '../config-list/publish.ts'
import { configTexts } from './texts.ts'
import { confirmSyntax } from './use-syntax-check.ts'
import type { ConfigEditor } from './use-config-editor.ts'

/**
 * The maximum number of client addresses that the dialog offers as checkboxes. The user must type
 * any further addresses.
 */
const SUGGESTIONS_MAX = 100

/** A button and dialog that publish the draft as a beta release to selected clients. */
export function BetaReleaseButton({ editor }: { editor: ConfigEditor }) {
  const texts = configTexts()
  const dialog = useRef<HTMLDialogElement>(null)
  const [text, setText] = useState('')
  const addresses = [...new Set(text.split(/[\s,;]+/).filter(Boolean))]
  const suggestions = [...new Set(editor.clients.value?.clients.map(({ address }) => address))]
  const toggle = (ip: string): void => {
    const rest = addresses.filter((address) => address !== ip)
    setText((rest.length === addresses.length ? [...rest, ip] : rest).join(', '))
  }
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    if (addresses.length > 0 && (await publishBeta(editor, addresses))) dialog.current?.close()
  }
  return (
    <>
      <Button text={texts.beta} onClick={() => dialog.current?.showModal()} />
      <dialog ref={dialog} aria-labelledby="beta">
        <form onSubmit={(event) => void submit(event)}>
          <h2 id="beta">{texts.betaTitle}</h2>
          <p>{texts.betaText}</p>
          {suggestions.length > 0 && (
            <ul class="offered">
              {suggestions.slice(0, SUGGESTIONS_MAX).map((ip) => (
                <li key={ip}>
                  <label>
                    <input
                      type="checkbox"
                      checked={addresses.includes(ip)}
                      onChange={() => toggle(ip)}
                    />
                    <span class="mono">{ip}</span>
                  </label>
                </li>
              ))}
            </ul>
          )}
          <FormField
            label={texts.addresses}
            required
            value={text}
            spellcheck={false}
            onInput={({ currentTarget }) => setText(currentTarget.value)}
          />
          <div class="actions">
            <Button text={shellTexts().cancel} onClick={() => dialog.current?.close()} />
            <button type="submit" class="button main">
              {texts.startBeta}
            </button>
          </div>
        </form>
      </dialog>
    </>
  )
}

async function publishBeta(editor: ConfigEditor, addresses: readonly string[]): Promise<boolean> {
  const { configId, config, draft, setConfig } = editor
  if (draft === undefined) return false
  const { about, published, trial } = config
  const { content, type, message, encryptedDataKey } = draft
  if (!(await confirmSyntax(configId.dataId, type, content))) return false
  const start = async (): Promise<void> => {
    await postConfig(configId, {
      content,
      type,
      encryptedDataKey: encryptedDataKey ?? published?.encryptedDataKey ?? '',
      about: about ?? undefined,
      message,
      expectedMd5: trial?.md5 ?? '',
      addresses,
    })
    setConfig(await apiGet<ConfigResponse>(CONFIG_API, { ...configId }))
  }
  if (!(await toastOnError(start()))) return false
  toast(configTexts().betaStarted(addresses.length))
  return true
}

/** A banner for an active beta release, with buttons to end it or publish it to all clients. */
export function BetaBanner({ editor }: { editor: ConfigEditor }) {
  const texts = configTexts()
  const { configId, config, now, setDraft, setConfig } = editor
  const { trial } = config
  if (trial === null) return null
  const end = async (): Promise<void> => {
    const ending = endBetaRelease(configId).then(async () => {
      setConfig(await apiGet<ConfigResponse>(CONFIG_API, { ...configId }))
    })
    if (await toastOnError(ending)) toast(texts.betaStopped)
  }
  const promote = (): void => {
    const { content, type, message, encryptedDataKey } = trial
    setDraft({ base: now, content, type, message, encryptedDataKey })
    goTo(['configs', configId.groupName, configId.dataId, 'review'])
  }
  return (
    <div class="note warn above">
      <Icon name="clock" />
      <span>{texts.betaActive(texts.version(trial.number), trial.addresses.join(', '))}</span>
      {mayWriteConfigs.value && (
        <span class="end">
          <Button variant="small" text={texts.stopBeta} onClick={() => end()} />
          <Button variant="small" text={texts.toAll} onClick={promote} />
        </span>
      )}
    </div>
  )
}
