using MediatR;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Transactions;

/// <summary>Creates an application with a <see cref="RecordedDatabase"/>, for requests that carry their handler as a delegate.</summary>
internal static class FencedApp
{
    public static readonly TimeSpan MaxHold = TimeSpan.FromSeconds(5);

    public static TestApp Create(Action<MediatRServiceConfiguration>? configure = null, bool usesAddLocking = false)
    {
        var app = new TestApp(configure, usesAddLocking);
        app.Services.AddSingleton(provider => new RecordedDatabase(provider.GetRequiredService<IAnswerStore>()));
        app.Services.AddSingleton<IFencedWork>(new RecordedFenceAttribute());
        app.Services.Configure<LockPolicies>(policies => policies.Add("short", new LockPolicy { MaxHold = MaxHold, WhenLost = WhenLost.Abort }));
        return app
            .AddHandler<Fence>()
            .AddHandler<ShortFence>()
            .AddHandler<SharingFence>()
            .AddHandler<Audit>()
            .AddHandler<Plain>()
            .AddHandler<ShortPlain>()
            .AddHandler<Pair>()
            .AddHandler<Read>()
            .AddHandler<Write>()
            .AddHandler<Permit>();
    }

    public static RecordedDatabase GetDatabase(this TestApp app) => app.Get<RecordedDatabase>();

    /// <summary>Returns a handler that records the specified step.</summary>
    public static Func<Task> CreateStep(this TestApp app, string step) => () => app.GetDatabase().StepAsync(step);

    private static TestApp AddHandler<TRequest>(this TestApp app)
        where TRequest : Work =>
        app.Handle<TRequest, string>(async (request, _) =>
        {
            await request.Handler();
            return "done";
        });
}

/// <summary>A request whose handler runs the delegate that the request carries.</summary>
internal abstract record Work(Func<Task> Handler) : IRequest<string>;

[Locked("{Name}"), Fenced]
internal sealed record Fence(string Name, Func<Task> Handler) : Work(Handler);

[Locked("{Name}", Policy = "short"), Fenced]
internal sealed record ShortFence(string Name, Func<Task> Handler) : Work(Handler);

[Locked("{Name}", ShareHeld = true), Fenced]
internal sealed record SharingFence(string Name, Func<Task> Handler) : Work(Handler);

[Locked("{Name}"), RecordedFence("audit")]
internal sealed record Audit(string Name, Func<Task> Handler) : Work(Handler);

[Locked("{Name}")]
internal sealed record Plain(string Name, Func<Task> Handler) : Work(Handler);

[Locked("{Name}", Policy = "short")]
internal sealed record ShortPlain(string Name, Func<Task> Handler) : Work(Handler);

[Locked("{First}", "{Second}")]
internal sealed record Pair(string First, string Second, Func<Task> Handler) : Work(Handler);

[Locked("{Name}", Mode = LockMode.Read)]
internal sealed record Read(string Name, Func<Task> Handler) : Work(Handler);

[Locked("{Name}", Mode = LockMode.Write)]
internal sealed record Write(string Name, Func<Task> Handler) : Work(Handler);

[Locked("{Name}", Permits = 2)]
internal sealed record Permit(string Name, Func<Task> Handler) : Work(Handler);
