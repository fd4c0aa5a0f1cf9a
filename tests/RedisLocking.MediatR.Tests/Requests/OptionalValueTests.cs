using MediatR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Requests;

[Tier.Unit]
public sealed class OptionalValueTests
{
    [Fact]
    public async Task A_request_without_an_optional_value_acquires_its_other_locks_and_logs_no_warning()
    {
        using var log = new RecordedLog(LogLevel.Warning);
        await using var app = new TestApp();
        app.Services.AddSingleton<ILoggerFactory>(log);
        app.Handle<Checkout, string>(_ => $"{app.Accessor.Lease?.Name}");

        var lockName = await app.Sender.Send(new Checkout("7", Coupon: null));

        lockName.ShouldBe("order:7");
        log.Lines.ShouldBeEmpty();
    }

    [Locked("order:{Order}", "coupon:{Coupon}", OptionalValues = ["Coupon"])]
    private sealed record Checkout(string Order, string? Coupon) : IRequest<string>;
}
