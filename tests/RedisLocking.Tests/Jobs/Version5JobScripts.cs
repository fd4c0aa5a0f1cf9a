namespace RedisLocking.Tests.Jobs;

/// <summary>Contains the job scripts of version 0.15.0 without their comments. Only the clock is simplified.</summary>
internal static class Version5JobScripts
{
    public const string Read = Shared + """
        local now = clock_ms()
        if ARGV[1] and redis.call('EXISTS', KEYS[1]) == 0 then
          write_job(read_job(), ARGV[1], 'since', string.format('%.0f', now))
        end
        return read_status(now)
        """;

    public const string Schedule = Shared + """
        write_job(read_job(), ARGV[3], 'scheduler', ARGV[1], 'scheduled', ARGV[2])
        return 0
        """;

    public const string Begin = Shared + """
        local job, occurrence = read_job(), tonumber(ARGV[3])
        if not is_holder(job) then
          return { 'lost' }
        elseif occurrence == job.completed then
          return { 'completed' }
        elseif occurrence < job.started then
          return { 'superseded' }
        elseif occurrence == job.started and is_last(job) then
          return { 'run', job.attempts }
        end
        local attempt = occurrence == job.started and job.attempts + 1 or 1
        local is_retry = occurrence == job.retry and attempt == job.allowed
        if attempt > tonumber(ARGV[6]) and not is_retry then
          allow_writes()
          redis.call('HMSET', KEYS[1], 'version', job.version, 'limit', ARGV[6], 'limits', string.format('%.0f', job.token or 0))
          return { 'given-up' }
        end
        local now = clock_ms()
        if occurrence * 1000 > now + ARGV[4] then
          return { 'ahead', now }
        end
        write_job(job, ARGV[5], 'started', ARGV[3], 'attempts', attempt, 'holder', ARGV[1], 'token', ARGV[2], 'starter', ARGV[7], 'starts', ARGV[2],
          'limit', ARGV[6], 'limits', ARGV[2])
        return { 'run', attempt }
        """;

    public const string Complete = Shared + """
        local job, occurrence = read_job(), tonumber(ARGV[3])
        if occurrence == job.completed and job.winner == tonumber(ARGV[2]) then
          return { 'completed' }
        elseif not is_holder(job) then
          return { 'lost' }
        elseif occurrence == job.completed or occurrence < job.started then
          return { 'settled' }
        end
        local now = clock_ms()
        if occurrence > job.started and occurrence * 1000 > now + ARGV[4] then
          return { 'ahead', now }
        end
        local attempts = occurrence == job.started and job.attempts or 1
        if occurrence == job.started and is_last(job) and job.canceled == job.token then
          attempts = attempts + 1
        end
        redis.call('PEXPIRE', KEYS[1], ARGV[5])
        write_job(job, ARGV[5], 'started', ARGV[3], 'attempts', attempts, 'holder', ARGV[1], 'token', ARGV[2],
          'completed', ARGV[3], 'winner', ARGV[2], 'success', string.format('%.0f', now))
        return { 'completed' }
        """;

    private const string Shared = """
        local function clock_ms() return redis.call('TIME')[1] * 1000 end
        local function is_held_by(value, id)
          return value == id or (value and value == id .. '+')
        end
        local function read_job()
          local fields = redis.call('HMGET', KEYS[1], 'started', 'attempts', 'holder', 'token', 'completed', 'winner', 'version', 'retry', 'allowed',
            'canceled')
          return {
            started = tonumber(fields[1]) or -1,
            attempts = tonumber(fields[2]) or 0,
            holder = fields[3],
            token = tonumber(fields[4]),
            completed = tonumber(fields[5]),
            winner = tonumber(fields[6]),
            version = math.max(tonumber(fields[7]) or 1, 5),
            retry = tonumber(fields[8]),
            allowed = tonumber(fields[9]),
            canceled = tonumber(fields[10]),
          }
        end
        local function write_job(job, lifetime, ...)
          redis.call('HMSET', KEYS[1], 'version', job.version, ...)
          redis.call('PEXPIRE', KEYS[1], lifetime)
        end
        local function allow_writes()
          local ttl = redis.call('PTTL', KEYS[1])
          if ttl > 0 then
            redis.call('PEXPIRE', KEYS[1], string.format('%.0f', ttl))
          end
        end
        local function is_running(job)
          return job.holder and is_held_by(redis.call('MGET', KEYS[2])[1], job.holder)
        end
        local function is_last(job)
          return job.holder == ARGV[1] and job.token == tonumber(ARGV[2])
        end
        local function is_holder(job)
          return is_held_by(redis.call('MGET', KEYS[2])[1], ARGV[1]) and not (job.holder == ARGV[1] and job.token > tonumber(ARGV[2]))
        end
        local function read_status(now)
          local fields = redis.call('HMGET', KEYS[1], 'started', 'attempts', 'completed', 'success', 'since', 'token', 'starts', 'starter',
            'scheduler', 'scheduled', 'limit', 'limits', 'retry', 'allowed')
          fields[15] = now
          return fields
        end

        """;
}
