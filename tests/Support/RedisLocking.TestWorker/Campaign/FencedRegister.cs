using StackExchange.Redis;

namespace RedisLocking.TestWorker.Campaign;

/// <summary>
/// Represents the resource that the locks protect: one value per lock, which rejects a write whose fencing token is lower than a previous one.
/// </summary>
internal sealed class FencedRegister(IConnectionMultiplexer connection, EventLog log)
{
    private const string WriteScript =
        """
        if tonumber(ARGV[1]) < tonumber(redis.call('GET', KEYS[1]) or '0') then
          return 0
        end
        redis.call('SET', KEYS[1], ARGV[1])
        return 1
        """;

    public async Task WriteAsync(string name, FencingToken token)
    {
        var sent = EventLog.Now;
        var outcome = "unknown";
        try
        {
            var accepted = (long)await connection.GetDatabase().ScriptEvaluateAsync(WriteScript, [name], [token.Value]);
            outcome = accepted == 1 ? "accepted" : "refused";
        }
        catch (Exception failure) when (failure is RedisException or TimeoutException)
        {
            // This process was paused for longer than the client timeout, so the outcome of the write is unknown.
        }

        log.LogWrite(EventLog.Now, name, token, outcome, sent);
    }
}
