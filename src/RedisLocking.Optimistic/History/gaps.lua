-- Finds the gaps in the history, which are the changes that were removed (see History/trim.lua) before a reader could read them.
--
-- KEYS     of the calling script: the revision, whose name the function gets
-- ARGV     none
-- Returns  find_gaps(revision_key, after, dropped, is_wanted)
--              a list of gaps, each { key, id }: changes of that application key may be missing up to that change ID. An empty
--              key represents all entries.
--              after      the ID of the reader's position. Gaps that end at or before it are omitted
--              dropped    the ID of the newest removed change, from the history's field of that name
--              is_wanted  a function(key, id) that returns whether the reader needs the changes of that key
-- Undeclared  the keys of the history
-- Needs    Transactions/revision.lua, History/keep.lua
local function find_gaps(revision_key, after, dropped, is_wanted)
  local gaps = {}
  if not is_before(after, dropped) then
    return gaps
  end

  -- Returns whether the gap is after the id.
  local function add(name, id)
    local is_after = is_before(after, id)
    if is_after and (name == '' or is_wanted(name, id)) then
      gaps[#gaps + 1] = { name, is_before(id, dropped) and id or dropped }
    end
    return is_after
  end

  add('', cut_of(revision_key))
  local trimmed = trimmed_of(revision_key)
  if not (names_trimmed and redis.call('ZSCORE', trimmed, '')) then
    add('', dropped)
    return gaps
  end
  local NAMES_PER_READ, from = 100, 0
  repeat
    local named = redis.call('ZREVRANGE', trimmed, from, from + NAMES_PER_READ - 1, 'WITHSCORES')
    for i = 1, #named, 2 do
      if not add(named[i], id_after(tonumber(named[i + 1]))) then
        return gaps
      end
    end
    from = from + NAMES_PER_READ
  until #named == 0
  return gaps
end
