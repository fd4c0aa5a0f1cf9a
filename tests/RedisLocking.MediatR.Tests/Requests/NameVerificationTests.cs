using MediatR;
using MediatR.Pipeline;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Requests;

/// <summary>Tests that a handler doesn't run if a value of its lock name is missing, or has changed since the lock was acquired.</summary>
[Tier.Unit]
public sealed class NameVerificationTests
{
    private static readonly Guid Ada = new("11111111-1111-1111-1111-111111111111");

    private delegate Task<string> Step<in TRequest>(TRequest request, RequestHandlerDelegate<string> next);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Validation_responds_to_a_missing_value_first(bool usesAddLocking)
    {
        await using var app = CreateApp<Register>((request, next) => request.Email is null ? Task.FromResult("invalid") : next(), usesAddLocking);

        (await app.Sender.Send(new Register(Email: null))).ShouldBe("invalid");
        await Should.ThrowAsync<LockTemplateValueException>(() => app.Sender.Send(new Register(Email: " ")));
        (await app.Sender.Send(new Register("ada"))).ShouldBe("register:ada");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Missing_value_is_rejected_after_a_behavior_has_left_the_async_flow(bool usesAddLocking)
    {
        await using var app = CreateApp<Register>((_, next) => SeparateAsyncFlow.RunAsync(() => next()), usesAddLocking);

        await Should.ThrowAsync<LockTemplateValueException>(() => app.Sender.Send(new Register(Email: null)));
    }

    [Fact]
    public async Task First_rejection_is_logged_with_both_remedies()
    {
        using var log = new RecordedLog(LogLevel.Information);
        await using var app = CreateApp<Register>((_, next) => next());
        app.Services.AddSingleton<ILoggerFactory>(log);

        await Should.ThrowAsync<LockTemplateValueException>(() => app.Sender.Send(new Register(Email: null)));
        await Should.ThrowAsync<LockTemplateValueException>(() => app.Sender.Send(new Register(Email: "")));

        var line = log.Lines.ShouldHaveSingleItem();
        line.ShouldContain("has no value for {Email|trim}");
        line.ShouldContain("'default'");
        line.ShouldContain("OptionalValues");
    }

    [Fact]
    public async Task Wrapper_and_IMessageLocks_reject_a_missing_value()
    {
        await using var app = CreateApp<Wrapper>((_, next) => next());
        var invalid = new Register(Email: null);

        await Should.ThrowAsync<LockTemplateValueException>(() => app.Sender.Send(new Wrapper(invalid)));
        await Should.ThrowAsync<LockTemplateValueException>(() => app.Get<IMessageLocks>().RunAsync(invalid, _ => Task.CompletedTask));
    }

    [Theory]
    [InlineData(null, false)]
    [InlineData(null, true)]
    [InlineData("00000000-0000-0000-0000-000000000000", false)]
    [InlineData("00000000-0000-0000-0000-000000000000", true)]
    public async Task Value_that_a_behavior_changes_under_the_lock_is_rejected(string? initialId, bool usesAddLocking)
    {
        await using var app = CreateApp<Withdraw>(SetUser, usesAddLocking);
        var request = new Withdraw { UserId = initialId is null ? null : new Guid(initialId) };

        var failure = await Should.ThrowAsync<InvalidOperationException>(() => app.Sender.Send(request));

        failure.Message.ShouldContain("call cfg.AddLocking() after it");
        await app.ShouldBeFreeAsync($"wallet:{Guid.Empty}");
    }

    [Fact]
    public async Task Value_that_a_pre_processor_changes_is_locked_only_with_AddLocking()
    {
        await using var plain = new TestApp(configuration => configuration.AddRequestPreProcessor<UserSetter>()).Handle<Withdraw, string>(_ => "ran");
        await using var fixedApp = new TestApp(configuration => configuration.AddRequestPreProcessor<UserSetter>().AddLocking());
        fixedApp.Handle<Withdraw, string>(_ => $"{fixedApp.Accessor.Lease?.Name}");

        await Should.ThrowAsync<InvalidOperationException>(() => plain.Sender.Send(new Withdraw()));
        (await fixedApp.Sender.Send(new Withdraw())).ShouldBe($"wallet:{Ada}");
    }

    [Fact]
    public async Task Computed_name_that_a_behavior_changes_is_rejected_but_a_random_name_is_accepted()
    {
        await using var app = CreateApp<Computed>((request, next) => request.IsChanged ? SetUser(request, next) : next());

        await Should.ThrowAsync<InvalidOperationException>(() => app.Sender.Send(new Computed(IsChanged: true)));
        (await app.Sender.Send(new Computed(IsChanged: false))).ShouldStartWith("user:");
    }

    [Fact]
    public async Task Behavior_can_make_the_change_of_a_modifier_or_remove_elements()
    {
        await using var app = CreateApp<Order>((request, next) =>
        {
            request.Skus.RemoveAll(sku => sku is null or "b");
            request.Skus[0] = request.Skus[0]!.Trim();
            return next();
        });

        (await app.Sender.Send(new Order([" a ", null, "b"]))).ShouldBe("sku:a");
    }

    [Fact]
    public async Task Stream_whose_behavior_changes_a_value_throws_before_it_returns_an_item()
    {
        await using var app = new TestApp().Stream<Export, int>((_, _) => AsyncEnumerable.Range(0, 2));
        app.Services.AddSingleton<IStreamPipelineBehavior<Export, int>, UserSetter>();

        await Should.ThrowAsync<InvalidOperationException>(async () => await app.Sender.CreateStream(new Export()).AnyAsync());

        await app.ShouldBeFreeAsync($"export:{Guid.Empty}");
    }

    private static Task<string> SetUser(UserRequest request, RequestHandlerDelegate<string> next)
    {
        request.UserId = Ada;
        return next();
    }

    // The behavior is registered as a service, so it follows everything that AddLocking registers.
    private static TestApp CreateApp<TRequest>(Step<TRequest> step, bool usesAddLocking = false)
        where TRequest : IRequest<string>
    {
        var app = new TestApp(usesAddLocking: usesAddLocking);
        app.Services.AddSingleton<IPipelineBehavior<TRequest, string>>(new Behavior<TRequest>(step));
        return app.Handle<TRequest, string>(_ => $"{app.Accessor.Lease?.Name}");
    }

    private abstract record UserRequest : IRequest<string>
    {
        public Guid? UserId { get; set; }
    }

    [Locked("register:{Email|trim}")]
    private sealed record Register(string? Email) : IRequest<string>;

    [Locked(Inner = nameof(Command))]
    private sealed record Wrapper(Register Command) : IRequest<string>;

    [Locked("wallet:{UserId}")]
    private sealed record Withdraw : UserRequest;

    private sealed record Computed(bool IsChanged) : UserRequest, ILockedRequest
    {
        public LockName LockName => $"user:{UserId ?? Guid.NewGuid()}";
    }

    [Locked("sku:{Skus|trim}")]
    private sealed record Order(List<string?> Skus) : IRequest<string>;

    [Locked("export:{UserId}")]
    private sealed record Export : IStreamRequest<int>
    {
        public Guid UserId { get; set; }
    }

    private sealed class Behavior<TRequest>(Step<TRequest> step) : IPipelineBehavior<TRequest, string>
        where TRequest : notnull
    {
        public Task<string> Handle(TRequest request, RequestHandlerDelegate<string> next, CancellationToken cancellationToken) => step(request, next);
    }

    private sealed class UserSetter : IRequestPreProcessor<Withdraw>, IStreamPipelineBehavior<Export, int>
    {
        public Task Process(Withdraw request, CancellationToken cancellationToken) => Task.FromResult(request.UserId = Ada);

        public IAsyncEnumerable<int> Handle(Export request, StreamHandlerDelegate<int> next, CancellationToken cancellationToken)
        {
            request.UserId = Ada;
            return next();
        }
    }
}
