using MediatR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RedisLocking.MediatR.Tests.DependencyInjection;

[Tier.Unit]
public sealed class AddLockingTests : IAsyncDisposable
{
    private readonly TestApp _app = new(usesAddLocking: true);

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    [Fact]
    public async Task Startup_succeeds_when_lock_settings_are_valid()
    {
        _app.Handle<Pay, string>(_ => "paid").Stream<Report, int>((_, _) => AsyncEnumerable.Empty<int>());

        await StartAsync();
    }

    [Fact]
    public async Task Startup_fails_with_the_request_name_when_a_placeholder_is_invalid()
    {
        _app.Handle<InvalidPay, string>(_ => "paid");

        var exception = await Should.ThrowAsync<InvalidOperationException>(StartAsync);

        exception.Message.ShouldBe($"The lock of request {typeof(InvalidPay).FullName}: {{OrderId}} refers to 'OrderId'; InvalidPay has the properties Id.");
    }

    [Fact]
    public async Task Startup_reports_all_invalid_requests_in_one_exception()
    {
        _app.Handle<InvalidPay, string>(_ => "paid").Stream<InvalidReport, int>((_, _) => AsyncEnumerable.Empty<int>());
        _app.Services.AddTransient<IRequestHandler<InvalidClose>, InvalidCloseHandler>();

        var exception = await Should.ThrowAsync<InvalidOperationException>(StartAsync);

        exception.Message.ShouldContain(nameof(InvalidPay));
        exception.Message.ShouldContain(nameof(InvalidReport));
        exception.Message.ShouldContain(nameof(InvalidClose));
        exception.InnerException.ShouldBeOfType<AggregateException>().InnerExceptions.Count.ShouldBe(3);
    }

    [Fact]
    public async Task Startup_fails_only_when_the_referenced_lock_policy_is_not_defined()
    {
        _app.Handle<PayWithWait, string>(_ => "paid");
        (await Should.ThrowAsync<InvalidOperationException>(StartAsync)).Message.ShouldContain("There is no lock policy 'patient'. Register it with ");

        // With the policy defined, the same request is valid.
        await using var other = new TestApp(usesAddLocking: true);
        other.Handle<PayWithWait, string>(_ => "paid").Services.Configure<LockPolicies>(policies => policies.Add("patient", new LockPolicy()));
        await other.StartAsync();
    }

    [Fact]
    public async Task Startup_fails_when_a_notification_is_locked()
    {
        _app.Services.AddTransient<INotificationHandler<Paid>, PaidHandler>();

        (await Should.ThrowAsync<InvalidOperationException>(StartAsync)).Message
            .ShouldStartWith($"The lock of request {typeof(Paid).FullName}: it is a notification, which has no pipeline");
    }

    [Fact]
    public async Task Startup_fails_when_a_handler_class_is_locked()
    {
        _app.Services.AddTransient<IRequestHandler<Plain>, LockedHandler>();

        (await Should.ThrowAsync<InvalidOperationException>(StartAsync)).Message
            .ShouldStartWith($"The lock of request {typeof(LockedHandler).FullName}: [Locked] is on a handler, where it has no effect; put it on the request.");
    }

    [Fact]
    public async Task Invalid_lock_settings_throw_on_every_send_without_a_host()
    {
        _app.Handle<InvalidPay, string>(_ => "paid");

        // Send the request twice, to verify that the error isn't limited to the first use.
        (await Should.ThrowAsync<InvalidOperationException>(() => _app.Sender.Send(new InvalidPay(1)))).Message.ShouldContain("refers to 'OrderId'");
        (await Should.ThrowAsync<InvalidOperationException>(() => _app.Sender.Send(new InvalidPay(1)))).Message.ShouldContain("refers to 'OrderId'");
    }

    [Fact]
    public async Task Calling_AddLocking_twice_acquires_each_lock_once()
    {
        _app.Services.AddMediatR(configuration =>
            configuration.RegisterServicesFromAssemblyContaining<Pay>().AddLocking().AddLocking().TypeEvaluator = _ => false);
        _app.Handle<Pay, string>(_ => "paid");

        (await _app.Sender.Send(new Pay(1))).ShouldBe("paid");
        _app.Get<IEnumerable<ILockLeaseAccessor>>().Count().ShouldBe(1);
    }

    [Fact]
    public async Task AddLocking_works_without_options_a_time_provider_or_logging()
    {
        var services = new ServiceCollection();
        await using var locks = new InMemoryLockProvider();
        services.AddSingleton<ILockProvider>(locks).AddMediatR(configuration =>
            configuration.RegisterServicesFromAssemblyContaining<Pay>().AddLocking().TypeEvaluator = _ => false);
        services.AddTransient<IRequestHandler<Close>, CloseHandler>();
        await using var provider = services.BuildServiceProvider();

        foreach (var service in provider.GetServices<IHostedService>())
            await service.StartAsync(default);
        await provider.GetRequiredService<ISender>().Send(new Close(1));
    }

    [Fact]
    public void AddLocking_throws_for_a_null_configuration() =>
        Should.Throw<ArgumentNullException>(() => ((MediatRServiceConfiguration)null!).AddLocking()).ParamName.ShouldBe("configuration");

    private Task StartAsync() => _app.StartAsync();

    [Locked("order:{Id}")]
    private sealed record Pay(int Id) : IRequest<string>;

    [Locked("order:{OrderId}")]
    private sealed record InvalidPay(int Id) : IRequest<string>;

    [Locked("order:{Id}", Policy = "patient")]
    private sealed record PayWithWait(int Id) : IRequest<string>;

    [Locked("report:{Id}")]
    private sealed record Report(int Id) : IStreamRequest<int>;

    [Locked("report:{Id")]
    private sealed record InvalidReport(int Id) : IStreamRequest<int>;

    [Locked("order:{Id}")]
    private sealed record Close(int Id) : IRequest;

    [Locked]
    private sealed record InvalidClose(int Id) : IRequest;

    private sealed record Plain : IRequest;

    [Locked("paid")]
    private sealed record Paid : INotification;

    private sealed class CloseHandler : IRequestHandler<Close>
    {
        public Task Handle(Close request, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class InvalidCloseHandler : IRequestHandler<InvalidClose>
    {
        public Task Handle(InvalidClose request, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class PaidHandler : INotificationHandler<Paid>
    {
        public Task Handle(Paid notification, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    [Locked("plain")]
    private sealed class LockedHandler : IRequestHandler<Plain>
    {
        public Task Handle(Plain request, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
