using Microsoft.Extensions.DependencyInjection;
using RedisLocking.TestSupport;

namespace RedisLocking.SetUp.Tests.Pipelines;

[Tier.System]
public sealed class MessageLocksTests : IAsyncDisposable
{
    private static readonly TimeSpan MaxHold = TimeSpan.FromSeconds(5);

    private readonly ManualTime _time = new();
    private readonly ServiceProvider _services;

    public MessageLocksTests() =>
        _services = new ServiceCollection().AddSingleton<TimeProvider>(_time).AddTestLocking()
            .Configure<LockPolicies>(policies => policies.Add("short", new LockPolicy { MaxHold = MaxHold }))
            .BuildServiceProvider();

    private IMessageLocks Locks => _services.GetRequiredService<IMessageLocks>();

    public ValueTask DisposeAsync() => _services.DisposeAsync();

    [Fact]
    public async Task Runtime_type_of_the_message_determines_the_lock()
    {
        (await GetLockNameAsync(new Pay(" Ada "))).ShouldBe("user:ada");
        (await GetLockNameAsync(new Named("import:1"))).ShouldBe("import:1");
        (await GetLockNameAsync("no attribute")).ShouldBe("");
    }

    [Fact]
    public async Task Message_lock_is_released_when_the_work_throws()
    {
        await Should.ThrowAsync<FormatException>(() => Locks.RunAsync(new Pay("ada"), _ => throw new FormatException()));

        (await GetLockNameAsync(new Pay("ada"))).ShouldBe("user:ada");
    }

    [Fact]
    public Task Named_policy_applies_and_lease_loss_cancels_the_message_work() =>
        Should.ThrowAsync<LockLostException>(() => Locks.RunAsync(new Pay("ada"), token =>
        {
            _time.Advance(MaxHold);
            return Task.Delay(TimeSpan.FromMinutes(1), token);
        }));

    [Fact]
    public async Task Invalid_template_error_lists_the_message_type_and_its_properties() =>
        (await Should.ThrowAsync<InvalidOperationException>(() => GetLockNameAsync(new InvalidMessage(1))))
            .Message.ShouldContain("InvalidMessage has the properties Id");

    private Task<string> GetLockNameAsync(object message, CancellationToken cancellationToken = default)
    {
        var locks = Locks;
        #region pipelines-call
        return locks.RunAsync(message, ct => HandleAsync(message, ct), cancellationToken);
        #endregion

        Task<string> HandleAsync(object _1, CancellationToken _2) => Task.FromResult($"{_services.GetRequiredService<ILockLeaseAccessor>().Lease?.Name}");
    }

    [Locked("user:{Name|trim|lower}", Policy = "short")]
    private sealed record Pay(string Name);

    [Locked("order:{OrderId}")]
    private sealed record InvalidMessage(int Id);

    private sealed record Named(LockName LockName) : ILockedMessage;
}
