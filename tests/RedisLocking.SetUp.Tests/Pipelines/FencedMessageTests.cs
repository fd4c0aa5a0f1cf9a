using MediatR;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.SetUp.Tests.Pipelines;

/// <summary>Tests that endpoints, MediatR, and <see cref="IMessageLocks"/> share one transaction.</summary>
[Tier.System]
public sealed class FencedMessageTests
{
    [Fact]
    public async Task Fenced_message_requires_a_scoped_service_provider()
    {
        await using var root = AddDatabase(new ServiceCollection()).BuildServiceProvider();
        await using var scope = root.CreateAsyncScope();
        var locks = root.GetRequiredService<IMessageLocks>();
        var database = root.GetRequiredService<RecordedDatabase>();

        (await Should.ThrowAsync<InvalidOperationException>(() => locks.RunAsync(new Buy(1), WriteAsync)))
            .Message.ShouldContain("RunAsync(message, services, work)");
        await Should.ThrowAsync<InvalidOperationException>(() => locks.RunAsync(new Buy(1), root, WriteAsync));
        await RunAsync(new Buy(1), scope.ServiceProvider, CancellationToken.None);

        database.Steps.ShouldBe("begin, guard product:1, write, commit");

        Task RunAsync(object message, IServiceProvider services, CancellationToken cancellationToken)
        {
            #region pipelines-fenced
            return locks.RunAsync(message, services, WriteAsync, cancellationToken);
            #endregion
        }

        Task WriteAsync(CancellationToken _) => database.StepAsync("write");
    }

    [Fact]
    public async Task Wrapped_service_provider_of_the_same_scope_joins_the_transaction()
    {
        await using var root = AddDatabase(new ServiceCollection()).BuildServiceProvider();
        await using var scope = root.CreateAsyncScope();
        var locks = root.GetRequiredService<IMessageLocks>();

        await locks.RunAsync(
            new Buy(1), scope.ServiceProvider, token => locks.RunAsync(new Buy(2), new Wrapper(scope.ServiceProvider), _ => Task.CompletedTask, token));

        root.GetRequiredService<RecordedDatabase>().Steps.ShouldBe("begin, guard product:1, guard product:2, commit");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Endpoint_commits_its_response_under_the_locks_of_the_requests_that_it_sent(bool usesAddLocking)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        builder.Services.AddTransient<IRequestHandler<Buy>, Handler>().AddMediatR(configuration =>
        {
            configuration.TypeEvaluator = _ => false;
            configuration.RegisterServicesFromAssemblyContaining<Buy>();
            if (usesAddLocking)
                configuration.AddLocking();
        });
        AddDatabase(builder.Services.AddRedisLocks());
        await using var app = builder.Build();
        app.MapPost("/", [Idempotent, Fenced] async (ISender sender, IMessageLocks messages) =>
        {
            await sender.Send(new Buy(1));
            await sender.Send(new Buy(1));
            await messages.RunAsync(new Count(), _ => Task.CompletedTask);
        });
        await app.StartAsync();
        var database = app.Services.GetRequiredService<RecordedDatabase>();
        var locks = app.Services.GetRequiredService<TestLocks>();
        IReadOnlyList<LockName> heldAtCommit = [];
        database.Before["commit"] = () =>
        {
            heldAtCommit = locks.Held;
            return Task.CompletedTask;
        };

        using var http = new HttpClient { DefaultRequestHeaders = { { "Idempotency-Key", "k" } } };
        using var response = (await http.PostAsync(app.Urls.Single(), content: null)).EnsureSuccessStatusCode();

        database.Steps.ShouldBe("begin, guard key, guard product:1, write, write, guard count, keep, commit");
        new LockName[] { "count", "product:1" }.ShouldBeSubsetOf(heldAtCommit);
        locks.Held.Intersect(["count", "product:1"]).ShouldBeEmpty();
    }

    private static IServiceCollection AddDatabase(IServiceCollection services) => services.AddTestLocking()
        .AddSingleton(provider => new RecordedDatabase(provider.GetRequiredService<TestLocks>().Answers))
        .AddSingleton<IFencedWork>(new RecordedFenceAttribute())
        .AddSingleton<IAnswerStore>(provider => provider.GetRequiredService<RecordedDatabase>());

    [Locked("product:{Id}"), Fenced]
    private sealed record Buy(int Id) : IRequest;

    [Locked("count")]
    private sealed record Count;

    private sealed class Handler(RecordedDatabase database) : IRequestHandler<Buy>
    {
        public Task Handle(Buy request, CancellationToken cancellationToken) => database.StepAsync("write");
    }

    private sealed class Wrapper(IServiceProvider scope) : IServiceProvider
    {
        public object? GetService(Type serviceType) => scope.GetService(serviceType);
    }
}
