using System.Text.Json;

namespace RedisLocking.Optimistic.Tests.Stm;

/// <summary>Counts the traffic to a store, and lets a test simulate other clients between two requests.</summary>
internal sealed class ObservedStore(IVersionedStore store) : IVersionedStore
{
    /// <summary>Gets or sets the store that receives the requests. Replace it to simulate a failover.</summary>
    public IVersionedStore Inner { get; set; } = store;

    public Func<Task> AfterRequest { get; set; } = () => Task.CompletedTask;

    public int Requests { get; private set; }

    /// <summary>Gets the number of comparisons and operations that were sent, including those that weren't executed.</summary>
    public int ItemsSent { get; private set; }

    public JsonSerializerOptions SerializerOptions => Inner.SerializerOptions;

    public TimeProvider TimeProvider => Inner.TimeProvider;

    public IStoreHistory History => Inner.History;

    public async ValueTask<TransactionReply> ExecuteAsync(TransactionRequest request, CancellationToken cancellationToken = default)
    {
        Requests++;
        ItemsSent += request.Comparisons.Count + request.Then.Count + request.Else.Count;
        var reply = await Inner.ExecuteAsync(request, cancellationToken);
        await AfterRequest();
        return reply;
    }

    public ValueTask<RangeReply> ReadRangeAsync(RangeRequest request, CancellationToken cancellationToken = default) =>
        Inner.ReadRangeAsync(request, cancellationToken);

    public ISequence Sequence(string name, SequenceOptions? options = null) => Inner.Sequence(name, options);
}
