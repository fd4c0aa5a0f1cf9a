using System.Transactions;
using MediatR;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Transactions;

/// <summary>Tests the release at the end of a <see cref="TransactionScope"/>, which doesn't wait for the reply of Redis.</summary>
[Tier.Redis]
public sealed class TransactionScopeRedisTests(RedisServerFixture redis) : IClassFixture<RedisServerFixture>
{
    [Fact]
    public async Task Consecutive_transactions_never_conflict_with_each_other()
    {
        const int Rounds = 200;
        var services = new ServiceCollection().AddScoped<ISender, Mediator>().AddSingleton<IRequestHandler<Ship, int>, ShipHandler>();
        await using var provider = services.AddRedisLocks(configure: options =>
        {
            options.ConnectionString = redis.Server.ConnectionString;
            options.KeyPrefix = $"t{Guid.NewGuid():N}";
            options.OperationDeadline = TimeSpan.FromMinutes(1);
        }).BuildServiceProvider();
        var sender = provider.GetRequiredService<ISender>();

        var shipped = 0;
        for (var round = 0; round < Rounds; round++)
        {
            using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
            shipped += await sender.Send(new Ship(7));
            shipped += await sender.Send(new Ship(7));
            if (round % 2 == 0)
                scope.Complete();
        }

        shipped.ShouldBe(2 * Rounds);
    }

    [Locked("order:{Id}")]
    private sealed record Ship(int Id) : IRequest<int>;

    private sealed class ShipHandler : IRequestHandler<Ship, int>
    {
        public Task<int> Handle(Ship request, CancellationToken cancellationToken) => Task.FromResult(1);
    }
}
