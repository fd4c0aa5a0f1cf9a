-- Removes states from the history (see History/keep.lua). Writes remove several at once, because that costs less. So some states stay
-- longer than the limits say.
--
-- The limit by age and a compaction remove the oldest changes of all, and raise the floor. The other limits remove the oldest
-- changes of one entry. That must not end the watches of other entries, so a sorted set beside the revision names the entry:
--   trimmed  the application's keys, each with the last revision that was removed of it. The empty key stands for all entries that
--            are not named.
-- The second release removes changes without naming the entry. So the set counts only while the revision has the mark
-- names_trimmed (see Transactions/revision.lua), which that release drops with each write.
--
-- KEYS     of the calling script: the revision, whose name the functions get
-- ARGV     none
-- Returns  load_trimming()                                       makes the other functions, and those of the history
--          drop_oldest(revision_key, revision, count, least)     removes the oldest changes up to a revision, if there are at
--                                                                least so many. Returns how many.
--          drop_old_states(revision_key, changes, revision)      removes states beyond the limits, after keep_states
-- Undeclared  the keys of the history, and entries that may be deleted
-- Needs    Transactions/revision.lua, Transactions/index.lua, History/keep.lua
local drop_oldest, drop_old_states

local function load_trimming()
  if drop_oldest then
    return
  end
  load_history()
  local MAX_DROPPED = 16
  -- A watch reads each change soon after it was made, or after an outage. Until then, a limit by number must not remove it.
  local MICROSECONDS_FOR_WATCHES = 60000000
  -- A reader that is behind looks at all names.
  local MAX_NAMED = 1000
  local MAX_FORGOTTEN = 1000

  local function dropped_of(revision_key)
    return redis.call('HGET', history_of(revision_key), 'dropped') or id_after(0)
  end

  local function drop(revision_key, ids, are_oldest)
    local cut, dropped, last = cut_of(revision_key), dropped_of(revision_key), ids[#ids]
    redis.call('XDEL', changes_of(revision_key), unpack(ids))
    redis.call('HSET', history_of(revision_key), 'dropped', is_before(dropped, last) and last or dropped,
      'cut', are_oldest and is_before(cut, last) and last or cut, 'first', oldest_id(revision_key))
  end

  local function raise(revision_key, field, revision)
    if (tonumber(redis.call('HGET', history_of(revision_key), field)) or 0) < revision then
      redis.call('HSET', history_of(revision_key), field, string.format('%.0f', revision))
    end
  end

  local function name_trimmed(revision_key, name, revision)
    local trimmed = trimmed_of(revision_key)
    local others = names_trimmed and tonumber(redis.call('ZSCORE', trimmed, '')) or revision_of(dropped_of(revision_key))
    redis.call('ZADD', trimmed, string.format('%.0f', revision), name)
    local surplus = redis.call('ZREVRANGE', trimmed, MAX_NAMED + 1, -1, 'WITHSCORES')
    for i = 1, #surplus, 2 do
      redis.call('ZREM', trimmed, surplus[i])
      others = math.max(others, tonumber(surplus[i + 1]))
    end
    redis.call('ZADD', trimmed, string.format('%.0f', others), '')
  end

  -- The ids are the oldest of the entry.
  local function drop_of_entry(revision_key, name, ids)
    -- Without the mark, the removal counts for all entries.
    names_trimmed = pcall(name_trimmed, revision_key, name, revision_of(ids[#ids]))
    drop(revision_key, ids, false)
    redis.call('LTRIM', ids_of(revision_key, name), #ids, -1)
  end

  local function drop_versions(revision_key, name, most, last)
    local ids_key = ids_of(revision_key, name)
    local extra = redis.call('LLEN', ids_key) - most
    if extra <= math.floor(most / 8) then
      return
    end
    local ids = redis.call('LRANGE', ids_key, 0, math.min(extra, MAX_DROPPED) - 1)
    while #ids > 0 and revision_of(ids[#ids]) > last do
      ids[#ids] = nil
    end
    if #ids > 0 then
      drop_of_entry(revision_key, name, ids)
    end
  end

  -- Goes on through the changes up to a revision. If one is the last of an entry that does not exist, the entry loses all states.
  local function drop_deleted(revision_key, limits, last, count)
    local history = history_of(revision_key)
    local swept = redis.call('HGET', history, 'swept') or id_after(0)
    local changes = redis.call('XRANGE', changes_of(revision_key), start_after(swept), string.format('%.0f', math.max(last, 0)), 'COUNT', count)
    local prefix, room, reached = string.match(revision_key, '^([^{]*):revision'), math.max(count, MAX_FORGOTTEN), nil
    for _, change in ipairs(changes) do
      local id, name = change[1], change[2][1]
      local ids_key = ids_of(revision_key, name)
      if redis.call('LINDEX', ids_key, -1) == id and redis.call('EXISTS', key_of(name, prefix, limits.partition)) == 0 then
        local ids = redis.call('LRANGE', ids_key, 0, room - 1)
        -- The second release knows only the floor, and can lower it. It would take a forgotten entry for one that never existed.
        raise(revision_key, 'floor', revision_of(ids[#ids]))
        raise(revision_key, 'forgotten', revision_of(ids[#ids]))
        drop_of_entry(revision_key, name, ids)
        room = room - #ids
        if room == 0 then
          break
        end
      end
      reached = id
    end
    if reached then
      redis.call('HSET', history, 'swept', reached)
    end
  end

  -- The oldest change of all is also the oldest of its entry.
  function drop_oldest(revision_key, revision, count, least)
    local oldest, ids = redis.call('XRANGE', changes_of(revision_key), '-', string.format('%.0f', math.max(revision, 0)), 'COUNT', count), {}
    if #oldest < least then
      return 0
    end
    for i, change in ipairs(oldest) do
      ids[i] = change[1]
      redis.call('LPOP', ids_of(revision_key, change[2][1]))
    end
    drop(revision_key, ids, true)
    -- Without a floor there is no history, and these are its remains.
    if floor_of(revision_key) then
      raise(revision_key, 'floor', revision_of(ids[#ids]))
    end
    return #ids
  end

  function drop_old_states(revision_key, changes, revision)
    local limits = limits_of(revision_key)
    -- With many versions, an occasional look is enough, and costs less.
    if limits.versions > 0 and (limits.versions < 16 or revision % 8 == 0) then
      for _, change in ipairs(changes) do
        drop_versions(revision_key, change.name, limits.versions, revision - MICROSECONDS_FOR_WATCHES)
      end
    end
    if limits.age > 0 then
      -- At least as many as the transaction has added.
      for _ = 1, #changes, MAX_DROPPED do
        drop_oldest(revision_key, revision - limits.age, MAX_DROPPED, MAX_DROPPED)
      end
    end
    if limits.deleted > 0 then
      drop_deleted(revision_key, limits, revision - limits.deleted, #changes + MAX_DROPPED)
    end
  end
end
