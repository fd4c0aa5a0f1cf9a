-- Takes, returns and sets the numbers of sequences.
--
-- A repeated or late copy of a call that may write is not executed, also if the call was refused (see Calls/record.lua).
--
-- KEYS[1]  the lane of the call (see Calls/record.lua), or any key if the number of the call is 0
-- KEYS[i]  the sequence of each part
-- ARGV     the call and its parts (see Calls/parts.lua). The arguments of a part are
--          the operation and its operand:
--            next    how many numbers to take
--            return  how many numbers come back; the third argument is the first of them
--            set     the new next number
--            add     how far to move it
--            range   0; the range is stored with the sequence
--            peek    0
--          the third argument, or 0
--          the minimum, the maximum, and 1 if the sequence cycles, 0 if not, or 2 if the caller has named no range
-- Returns  for each part a number, the next number, and the range that applies: the minimum, the maximum, and 1 if it cycles
--          1  done. For next, the number is the first that was taken.
--          0  refused, because there are too few numbers, the result would be out of range, a later number was taken, or
--             numbers of a cycling sequence were returned. Nothing was changed.
--          2  the sequence has another range than the caller has named. Nothing was changed.
-- Errors   LAYOUT, as the answer of a part: the key contains data that this version did not write.
--          STALE: see Calls/record.lua. Nothing was changed.
-- Needs    Calls/parts.lua, Calls/record.lua, Sequences/numbers.lua
local function answer(outcome, number, sequence)
  tell(outcome)
  tell(number)
  tell_range(sequence)
  return outcome == 1
end

local function move(sequence, what, amount, first)
  if what == 'next' then
    return number_after(sequence, amount)
  elseif what == 'return' then
    -- A cycling sequence may have taken whole rounds since.
    return not sequence.cycles and first >= sequence.minimum and first + amount == sequence.number and first or nil
  end
  local after = what == 'set' and amount or sequence.number + amount
  local most = what == 'set' and sequence.maximum or sequence.maximum + 1
  if after < sequence.minimum or after > most then
    return nil
  end
  return sequence.cycles and after > sequence.maximum and sequence.minimum or after
end

local function run()
  local what, amount, first, minimum, maximum, cycles = take(), take(), take(), take(), take(), take()
  local key = KEYS[own_place(1)]
  if what == 'range' then
    -- Fails before the first write if a key contains other data.
    load_sequence(key, minimum, maximum, 2)
    redis.call('SET', key .. ':range', string.format('%.0f %.0f %d', minimum, maximum, cycles))
  end
  local sequence = load_sequence(key, minimum, maximum, cycles)
  if sequence.other then
    return answer(2, sequence.number, sequence)
  elseif what == 'peek' or what == 'range' then
    answer(1, sequence.number, sequence)
    return what == 'range'
  end

  local after = move(sequence, what, amount, first)
  if not after then
    return answer(0, sequence.number, sequence)
  end
  store_number(key, after)
  return answer(1, what == 'next' and sequence.number or after, sequence)
end

return once(KEYS[1], 1, run, function() end)
