import { useState } from 'preact/hooks'
import { callRoute } from '../../api/client.ts'
import { Button } from '../../components/button.tsx'
import { FormDialog, FormField } from '../../components/form-dialog.tsx'
import { toast } from '../../foundation/toast.tsx'
import { forwardingTexts } from './texts.tsx'

/** The button and dialog that drop forwarded answers from the cache. */
export function FlushCache({ isDown }: { readonly isDown: boolean }) {
  const texts = forwardingTexts()
  const [isOpen, setOpen] = useState(false)
  return (
    <div class="inset">
      <Button text={texts.flush} onClick={() => setOpen(true)} />
      {isOpen && (
        <FormDialog
          name="flush-cache"
          title={texts.flush}
          confirmText={texts.flush}
          save={({ name = '' }) => flush(name)}
          onClose={() => setOpen(false)}
        >
          <p>{texts.flushNote}</p>
          {isDown && <p class="note warn">{texts.flushWhileDown}</p>}
          <FormField name="name" label={texts.flushName} placeholder="example.com" />
        </FormDialog>
      )}
    </div>
  )
}

/** Rejects if a member was missed, which keeps the dialog open for another try. */
async function flush(name: string): Promise<void> {
  const texts = forwardingTexts()
  const { members, missedMembers } = await callRoute('DELETE /dns/cache', { name })
  if (missedMembers.length > 0) throw new Error(texts.missed(missedMembers))
  toast(texts.flushed(members.reduce((sum, { dropped }) => sum + dropped, 0)))
}
