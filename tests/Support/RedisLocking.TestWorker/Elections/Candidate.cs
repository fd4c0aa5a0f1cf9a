using StackExchange.Redis;

namespace RedisLocking.TestWorker.Elections;

/// <summary>
/// An election candidate that campaigns indefinitely. While it's the leader, it repeatedly appends its fencing token to a Redis list in guarded
/// transactions, so the list records the order in which leaders wrote.
/// </summary>
internal sealed class Candidate(ILockProvider locks, IConnectionMultiplexer connection, Action<string> write)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    // The timeout for a transaction whose connection was closed.
    private static readonly TimeSpan TransactionTimeout = TimeSpan.FromSeconds(1);

    private volatile ILeadership? _leadership;

    /// <summary>Campaigns until the process exits. An unexpected exception is reported and stops the campaign.</summary>
    public async Task RunAsync(string name, string value, string list, TimeSpan ttl)
    {
        try
        {
            await CampaignAsync(name, value, list, ttl);
        }
        catch (Exception unexpected)
        {
            write($"failed {unexpected.GetType().Name}: {unexpected.Message.ReplaceLineEndings(" ")}");
            throw;
        }
    }

    /// <summary>
    /// Resigns the leadership with the specified fencing token. Redis can report a leader before that process is notified, so this method waits for
    /// the notification.
    /// </summary>
    public async Task ResignAsync(FencingToken token)
    {
        var leadership = _leadership;
        while (leadership is null || leadership.FencingToken < token)
        {
            await Task.Delay(PollInterval);
            leadership = _leadership;
        }

        var hasResigned = false;
        if (leadership.FencingToken == token)
            hasResigned = await leadership.ResignAsync();
        write(hasResigned ? "resigned true" : "resigned false");
    }

    private async Task CampaignAsync(string name, string value, string list, TimeSpan ttl)
    {
        var election = locks.Election(name, new LeaseOptions { Ttl = ttl });
        while (true)
        {
            try
            {
                await using var leadership = await election.CampaignAsync(value);
                _leadership = leadership;
                write($"leads {leadership.FencingToken}");
                await WriteAsync(leadership, list);
            }
            catch (LockUnavailableException)
            {
                await Task.Delay(PollInterval);
            }
        }
    }

    private async Task WriteAsync(ILeadership leadership, string list)
    {
        while (true)
        {
            try
            {
                var transaction = connection.GetDatabase().CreateTransaction();
                await leadership.GuardAsync(transaction).WaitAsync(TransactionTimeout);
                _ = transaction.ListRightPushAsync(list, leadership.FencingToken.Value);
                await transaction.ExecuteAsync().WaitAsync(TransactionTimeout);
            }
            catch (LockLostException)
            {
                return;
            }
            catch (Exception outage)
                when (outage is LockUnavailableException or RedisException or RedisCommandException or TimeoutException or OperationCanceledException)
            {
                // The outcome of the write is unknown. The next write determines whether this candidate is still the leader.
            }

            await Task.Delay(PollInterval);
        }
    }
}
