-- Lists the changes of some ranges in the order of their revisions. The changes of one transaction have one revision. One call serves
-- several readers, which may be at different places. So it reports what is missing, and the client finds out whom that concerns.
--
-- A repeated or late copy is harmless: it removes only entries that have ended when it runs, as every call does.
--
-- KEYS[1]  any key of the hash slot
-- KEYS[2]  the revision
-- ARGV     the call and its parts (see Calls/parts.lua). The arguments of a part are
--          the id of the last change that all readers have, or a revision and a dot if they have all changes of that revision
--          the last revision to list
--          how many changes to look at, and the number of bytes after which the page ends early
--          the prefix of all keys in Redis, and the partition, or '' without one
--          1 if watches read, which need not see the end of a lease at once
--          1 to ask for the newest change
--          the number of ids that the history should have, and these ids
--          the ranges, as a part of their own: the numbers of keys, prefixes and groups, each followed by its ranges. A range
--          is its text, and by how many revisions its readers are ahead of the first argument
-- Returns  for each part 0 if the store has no history, or else the number of remarks plus 1, and
--          if there are remarks: the field dropped of the history, the revision after which all changes are kept, and the remarks.
--            Each is 0 and an id that the history does not have, or 1 and the key and the id of a gap (see History/gaps.lua)
--          if it was asked for: an id of the newest transaction in the history, or ''
--          1 if there are more changes
--          the milliseconds until the next entry ends at a time, or 0
--          the id of the last change that was looked at, or '', and 1 if its transaction has no further change
--          the number of changes, and for each its id, its key, and 0 if it deleted the entry, or else version, value, create
--            revision and modify revision
-- Errors   LAYOUT, as the answer of a part: a key contains data that this version did not write.
-- Needs    Calls/parts.lua, Calls/record.lua, Transactions/revision.lua, Transactions/index.lua, History/keep.lua, Lifetimes/find.lua,
--          Lifetimes/remove.lua, History/states.lua, History/gaps.lua

-- Returns a function that tells whether a reader wants a change, by its key and id. A read that finds none does not unpack the ranges.
local function filter_of(packed, first)
  local keys, prefixes, groups, lengths
  local function load()
    local values, place = cmsgpack.unpack(packed), 1
    keys, prefixes, groups, lengths = {}, {}, {}, {}
    for _, leads in ipairs({ keys, prefixes, groups }) do
      for i = place + 1, place + 2 * values[place], 2 do
        leads[values[i]] = values[i + 1]
      end
      place = place + 2 * values[place] + 1
    end
    for prefix in pairs(prefixes) do
      lengths[#prefix] = true
    end
  end

  return function(name, id)
    if not keys then
      load()
    end
    local lead = math.min(keys[name] or math.huge, groups[group_of(name) or ''] or math.huge)
    for length in pairs(lengths) do
      lead = math.min(lead, prefixes[string.sub(name, 1, length)] or math.huge)
    end
    return revision_of(id) >= first + lead
  end
end

-- The last revision is nearly always that of a change. Otherwise this searches, because the permissions do not include XREVRANGE.
local function newest_change(last)
  local low, high, middle, newest = 0, last, last, ''
  while low <= high do
    local change = redis.call('XRANGE', changes_of(KEYS[2]), string.format('%.0f', middle), '+', 'COUNT', 1)[1]
    if change then
      newest, low = change[1], revision_of(change[1]) + 1
    else
      high = middle - 1
    end
    middle = low + math.floor((high - low) / 2)
  end
  return newest
end

local function tell_remarks(missing, after, is_wanted)
  local dropped = redis.call('HGET', history_of(KEYS[2]), 'dropped')
  local gaps = find_gaps(KEYS[2], after, dropped, is_wanted)
  tell(#missing + #gaps + 1)
  if #missing + #gaps > 0 then
    tell(dropped)
    tell(math.max(floor_of(KEYS[2]), revision_of(dropped)))
  end
  for _, id in ipairs(missing) do
    tell(0)
    tell(id)
  end
  for _, gap in ipairs(gaps) do
    tell(1)
    tell(gap[1])
    tell(gap[2])
  end
end

local function run()
  local after, to, limit, bytes, prefix, partition = take(), take(), take(), take(), take(), take()
  local is_watch, wants_newest = take() == 1, take() == 1
  local last, nothing_left = last_revision(KEYS[2]), true
  if has_lifetimes then
    last, nothing_left = remove_ended(KEYS[2], last, 3, not is_watch or is_check_due(KEYS[2]), false)
  end
  if not (has_history and floor_of(KEYS[2])) then
    tell(0)
    return false
  end

  local missing = {}
  for _ = 1, take() do
    local id = take()
    if not has_change(KEYS[2], id) then
      missing[#missing + 1] = id
    end
  end
  local is_wanted = filter_of(take(), revision_of(after))
  tell_remarks(missing, after, is_wanted)
  if wants_newest then
    tell(newest_change(last))
  end

  local changes, found, seen = redis.call('XRANGE', changes_of(KEYS[2]), start_after(after), string.format('%.0f', to), 'COUNT', limit + 1), {}, 0
  while seen < math.min(#changes, limit) and bytes > 0 do
    seen = seen + 1
    local id, name = changes[seen][1], changes[seen][2][1]
    if is_wanted(name, id) then
      local _, entry = state_at(KEYS[2], key_of(name, prefix, partition), name, id)
      found[#found + 1] = { id = id, name = name, entry = entry }
      bytes = bytes - (entry and #entry[2] or 0)
    end
  end

  local reached, following = changes[seen] and changes[seen][1], changes[seen + 1] and changes[seen + 1][1]
  tell((following or not nothing_left and last < to) and 1 or 0)
  tell(has_lifetimes and next_end(KEYS[2]) or 0)
  tell(reached or '')
  tell(following and revision_of(following) == revision_of(reached) and 0 or 1)
  tell(#found)
  for _, change in ipairs(found) do
    tell(change.id)
    tell(change.name)
    tell_state(change.entry)
  end
  return false
end

load_history()
return once(KEYS[1], 2, run, function() end)
