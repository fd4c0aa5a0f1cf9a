-- Transactions. Each one compares, and then executes one of two lists of operations. Operations can be nested transactions.
-- A transaction changes everything that its operations say, or nothing.
--
-- A repeated or late copy of a call that may write is not executed, also if the call was refused (see Calls/record.lua).
--
-- KEYS[1]  the lane of the call (see Calls/record.lua), or any key if the number of the call is 0
-- KEYS[2]  the revision
-- KEYS[i]  the entries, groups, sequences and locks of each part, which refers to them by their position
-- ARGV     the call and its parts (see Calls/parts.lua). A part has the most bytes of values that it may read and compare,
--          or 0 for no limit, and then a transaction:
--          the number of comparisons, and the comparisons
--          the number of operations in Then, the number of their arguments, and the operations
--          the same for Else
--          A comparison has three arguments: 'target operator', position, operand. The targets are
--          v, c, m  the version, create revision or modify revision of an entry
--          w        how many transactions have written it since it was created
--          t, n, j  its value as a string, as a number or as JSON
--          g        the version of a group
--          s        the next number of a sequence; the operand is 'number minimum maximum cycles'
--          l        a lock; the operand is a lease id, or '' for a lease that is known to have ended
--          The operators are = ! > <
--          The operations are
--          'r' place                       reads an entry
--          'p' place group expected value  writes an entry; group is 0 if it has none. If expected is not 0, the entry must
--                                          have the version expected - 1, either before the transaction or at this point.
--                                          Version 0 means that it must not exist.
--          'e' place group expected value time lock lease
--                                          writes an entry that ends: after a time in microseconds, or if that is 0, with the
--                                          lease of a lock
--          'd' place group                 deletes an entry
--          'g' place                       reads the version of a group
--          's' place count minimum maximum cycles   takes numbers of a sequence, with the range as for load_sequence
--          'x' transaction                 executes a nested transaction
-- Returns  for each part: executed, the answers of the operations, and the revision. Executed is 1 for Then and 0 for Else.
--          The answers are
--          r  0, or version, value, create revision, modify revision
--          p, e  version, create revision, modify revision
--          d  the version that was deleted, or 0
--          g  the version of the group, or 0, and the key of the member that was changed last, or ''
--          s  the first number that was taken, or the next one; and the range that applies: the minimum, the maximum, and 1 if
--             it cycles
--          x  executed, and the answers of its operations
--          If an entry does not have the version that a 'p' expected, nothing is changed, and executed is 2. It is followed
--          by the number of such entries, and for each of them the position, the expected version, and the answer of 'r'.
--          If a sequence has too few numbers or another range than the caller has named, nothing is changed, and executed is 3.
--          It is followed by the position, 1 if the range is another, the next number, how many were asked for, and the range.
-- Errors   LAYOUT, as the answer of a part: a key contains data that this version did not write.
--          COMPARE, as the answer of a part: see Transactions/values.lua.
--          ENDED and the position of a lock, as the answer of a part: an entry was to end with a lease that has ended.
--          LARGE and the limit, as the answer of a part: it has read more bytes.
--          STALE: see Calls/record.lua. Nothing was changed.
-- Needs    Calls/parts.lua, Calls/record.lua, Transactions/revision.lua, History/keep.lua, Lifetimes/ends.lua, Transactions/entries.lua,
--          Lifetimes/remove.lua, Transactions/values.lua, Sequences/numbers.lua
local last, revision, stale, sequences, refused, most_read, bytes_read

local function read_value(place)
  local entry = read(place, true)
  bytes_read = bytes_read + #(entry.value or '')
  if most_read > 0 and bytes_read > most_read then
    error({ err = 'LARGE ' .. most_read })
  end
  return entry
end

local function own_revision()
  revision = revision or next_revision(last)
  return revision
end

-- The sequence as the operations before have left it.
local function sequence_at(place, minimum, maximum, cycles)
  sequences[place] = sequences[place] or load_sequence(KEYS[place], minimum, maximum, cycles)
  if sequences[place].other then
    refused = refused or { place = place, number = sequences[place].number, count = 0 }
  end
  return sequences[place]
end

local function take_numbers(place, count, minimum, maximum, cycles)
  local sequence = sequence_at(place, minimum, maximum, cycles)
  tell(sequence.number)
  tell_range(sequence)
  local after = number_after(sequence, count)
  if after then
    sequence.changed, sequence.number = sequence.changed or count > 0, after
  else
    refused = refused or { place = place, number = sequence.number, count = count }
  end
end

local function tell_refused()
  local sequence = sequences[refused.place]
  clear_answer()
  tell(3)
  tell(place_of(refused.place))
  tell(sequence.other and 1 or 0)
  tell(refused.number)
  tell(refused.count)
  tell_range(sequence)
end

-- Before the entries: if one of them could not be written, its number would be a gap, and never given twice.
local function store_numbers()
  local took = false
  for place, sequence in pairs(sequences) do
    if sequence.changed then
      store_number(KEYS[place], sequence.number)
      took = true
    end
  end
  return took
end

local NUMBER_OF = { v = 'version', c = 'create', m = 'modify' }

local function compare(what, operator, place, operand)
  local number = NUMBER_OF[what]
  if number then
    return holds(operator, read(place)[number] - tonumber(operand))
  elseif what == 'w' then
    local entry = read(place)
    return holds(operator, (entry.version > 0 and entry.version - entry.create + 1 or 0) - tonumber(operand))
  elseif what == 'g' then
    return holds(operator, group_version(place) - tonumber(operand))
  elseif what == 's' then
    local number, minimum, maximum, cycles = string.match(operand, '^(%d+) (%d+) (%d+) (%d)$')
    return holds(operator, sequence_at(place, tonumber(minimum), tonumber(maximum), tonumber(cycles)).number - tonumber(number))
  elseif what == 'l' then
    return operand ~= '' and is_held(operand .. ' ' .. KEYS[place])
  elseif what == 'j' then
    return holds(operator, has_content(read_value(place), operand) and 0 or 1)
  end
  return compare_value(read_value(place), place, what == 't', operator, operand)
end

local function compare_all()
  local count = take()
  for left = count - 1, 0, -1 do
    local what = take()
    local place = take_place()
    if not compare(string.sub(what, 1, 1), string.sub(what, 2, 2), place, take()) then
      skip(3 * left)
      return false
    end
  end
  return true
end

local function tell_entry(entry)
  tell(entry.version)
  if entry.version > 0 then
    tell(entry.value)
    tell(entry.create)
    tell(entry.modify)
  end
end

local function expect(place, version)
  local entry = read(place)
  if version ~= entry.before and version ~= entry.version and not entry.is_stale then
    entry.is_stale = true
    stale[#stale + 1] = { place = place, version = version }
  end
end

local function tell_stale()
  forget()
  clear_answer()
  tell(2)
  tell(#stale)
  for _, one in ipairs(stale) do
    tell(place_of(one.place))
    tell(one.version)
    tell_entry(read(one.place, true))
  end
end

local function set_lifetime(entry, microseconds, lock, lease)
  require_permission(KEYS[2])
  if lock == 0 then
    entry.ends_at = time_now() + microseconds
    return
  end
  entry.ends_with = lease .. ' ' .. KEYS[lock]
  if not is_held(entry.ends_with) then
    error({ err = string.format('ENDED %d', place_of(lock)) })
  end
end

local execute

local function operate()
  local what = take()
  if what == 'x' then
    execute()
    return
  end

  local place = take_place()
  if what == 'r' then
    tell_entry(read_value(place))
  elseif what == 'p' or what == 'e' then
    local group = take_place()
    local expected = take()
    if expected > 0 then
      expect(place, expected - 1)
    end
    local entry = put(place, take(), group, own_revision())
    if what == 'e' then
      set_lifetime(entry, take(), take_place(), take())
    end
    tell(entry.version)
    tell(entry.create)
    tell(entry.modify)
  elseif what == 'd' then
    tell(delete(place, take_place(), own_revision()))
  elseif what == 's' then
    take_numbers(place, take(), take(), take(), take())
  else
    tell(group_version(place))
    tell(changed_member(place))
  end
end

local function operate_all(hold)
  local count, length = take(), take()
  if not hold then
    skip(length)
    return
  end
  for _ = 1, count do
    operate()
  end
end

function execute()
  local hold = compare_all()
  tell(hold and 1 or 0)
  operate_all(hold)
  operate_all(not hold)
end

-- A value that only looks like such an operation does no harm.
local function reads_a_group()
  for _, value in ipairs(part) do
    if type(value) == 'string' and string.find(value, '^g[=!<>]?$') then
      return true
    end
  end
  return false
end

local function run()
  local is_first = not last
  last = last or last_revision(KEYS[2])
  if has_lifetimes then
    local all = reads_a_group()
    if all or is_first then
      last = remove_ended(KEYS[2], last, 3, all, all)
    end
  end
  forget()
  revision, stale, sequences, refused = nil, {}, {}, nil
  most_read, bytes_read = take(), 0
  execute()
  if #stale > 0 then
    tell_stale()
    tell(last)
    return false
  elseif refused then
    tell_refused()
    return false
  end
  local took = store_numbers()
  local wrote = write_back(revision)
  last = wrote and revision or last
  tell(last)
  return wrote or took
end

local function finish()
  store_revision(KEYS[2], last)
  -- If the transaction has also deleted all that it created, the history was not loaded.
  if has_history and tell_watchers then
    tell_watchers(KEYS[2])
  end
end

return once(KEYS[1], 2, run, finish)
