// The dashboard reads the members of a collection, however large they are.
import { decodeProgram, encodeProgramReply, type Program, type ProgramResult } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { readMembers } from '../../src/dashboard/members.ts'

test('the dashboard shows the beginning of a member that only a large program can read', async () => {
  const largeReads: string[] = []
  const runProgram = async ({ body, isLarge }: Program): Promise<ProgramResult> => {
    if (isLarge !== true) return { type: 'program', status: 'tooLarge', reply: new Uint8Array() }
    largeReads.push(...decodeProgram(body).commands.map(({ argv }) => argv.join(' ')))
    const reply = encodeProgramReply({ type: 'ran', replies: [['x'.repeat(4_000_000)]], messages: [] })
    return { type: 'program', status: 'replied', reply }
  }
  const header = { type: 'list', id: new Uint8Array(8), length: 3, pageBytes: 4_000_000 } as const
  expect(await readMembers({ runProgram }, Buffer.from('jobs'), header, '1_1')).toMatchObject({
    rows: [['1', `${'x'.repeat(1_000)}…`]],
    offset: 1,
    next: '2_2',
  })
  expect(largeReads).toEqual(['LRANGE jobs 1 1'])
})
