-- The revision of a store, or of a hash slot in a Cluster. Each transaction that changes something takes the next revision:
-- max(last + 1, the server's clock in microseconds). Revisions therefore keep rising after a flush or after the key was
-- deleted, unless the clock of a new server is behind by more than the outage took. Data that was read before such an event
-- never matches data that was written after it.
--
-- Zeros before the digits are marks: one says that the index of the keys is complete, and two that it is being built (see
-- Transactions/index.lua). The first release reads past them and writes the revision without them. So a missing mark also says
-- that a process without an index has written.
--
-- An 'h' before all of it says that the store has a history (see History/keep.lua). The first release refuses such a
-- revision. So no process can write without adding to the history. In the same way, an 'x' says that some entries have a
-- lifetime (see Lifetimes/ends.lua).
--
-- A space after the digits says that the history names the entries whose changes it has removed (see History/trim.lua). The second
-- release reads past it, and writes the revision without it.
--
-- KEYS     of the calling script: the key of the last revision, a string of decimal digits
-- ARGV     none
-- Returns  last_revision(key)                  the last revision, or 0 if there is none
--          next_revision(last)                 the next revision, which the calling script must store
--          store_revision(key, new)            stores a revision with the marks
--          marks, has_history, has_lifetimes, names_trimmed   the marks that last_revision found
--          time_now()                          the server's clock in microseconds
-- Errors   LAYOUT: the key contains other data.
-- Needs    Scripting/clock.lua
local marks, has_history, has_lifetimes, names_trimmed = '', false, false, false

local function last_revision(key)
  local last = redis.pcall('GET', key)
  if not last then
    return 0
  end
  if type(last) == 'table' and not string.find(last.err, 'WRONGTYPE', 1, true) then
    -- Another error, for example a missing permission.
    error(last)
  end
  if type(last) == 'string' and (string.byte(last) or 0) > 57 then
    local letters = string.match(last, '^h?x?')
    has_history, has_lifetimes = string.byte(letters) == 104, string.byte(letters, -1) == 120
    names_trimmed = string.byte(last, -1) == 32
    last = string.sub(last, #letters + 1)
  end
  local number = type(last) == 'string' and tonumber(last)
  if not number or number < 0 or number > 9007199254740990 or number ~= math.floor(number) then
    error({ err = 'LAYOUT ' .. key .. ' is not the revision of a store' })
  end
  marks = string.byte(last) == 48 and string.match(last, '^(0+)%d') or ''
  return number
end

local function store_revision(key, new)
  local digits = string.format(has_history and names_trimmed and '%.0f ' or '%.0f', new)
  redis.call('SET', key, (has_history and 'h' or '') .. (has_lifetimes and 'x' or '') .. marks .. digits)
end

local now

local function time_now()
  now = now or clock_us()
  return now
end

local function next_revision(last)
  return math.max(last + 1, time_now())
end
