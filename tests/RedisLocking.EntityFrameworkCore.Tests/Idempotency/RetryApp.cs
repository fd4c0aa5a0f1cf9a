using System.Reflection;
using MediatR;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.ApplicationParts;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.AspNetCore.Mvc.Filters;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.Logging;
using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Idempotency;

/// <summary>Represents the work of a request. It returns the status code.</summary>
internal delegate Task<int> RequestWork(HttpContext context, ShopDb db);

/// <summary>An application whose idempotent endpoints run the work that a test passes for each request.</summary>
internal sealed class RetryApp : IAsyncDisposable
{
    private const string WorkKey = "work";

    private readonly WebApplication _app;

    private RetryApp(WebApplication app, RecordedLog log)
    {
        _app = app;
        Log = log;
    }

    public RecordedLog Log { get; }

    public IServiceProvider Services => _app.Services;

    /// <summary>Starts the application. With <paramref name="hasInnerMiddleware"/>, middleware converts errors to 503 after <c>UseIdempotency</c>.</summary>
    public static async Task<RetryApp> StartAsync(
        Action<DbContextOptionsBuilder> configure, bool storesResponses = false, bool hasInnerMiddleware = false, TimeProvider? time = null,
        bool hasFence = true, TestLocks? testLocks = null)
    {
        var log = new RecordedLog(LogLevel.Warning);
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseTestServer();
        builder.Services.AddSingleton<ILoggerFactory>(log).AddSingleton(time ?? TimeProvider.System).AddDbContext<ShopDb>(configure);
        builder.Services.AddControllers().ConfigureApplicationPartManager(parts =>
        {
            parts.ApplicationParts.Clear();
            parts.FeatureProviders.Add(new ControllerProvider());
        });
        builder.Services.AddMediatR(mediator =>
        {
            mediator.TypeEvaluator = type => type == typeof(CommandHandler);
            mediator.RegisterServicesFromAssemblyContaining<RetryApp>();
        });
        builder.Services.AddRedisLocks();
        if (testLocks is null)
            builder.Services.AddInMemoryLocking();
        else
            builder.Services.AddTestLocking(testLocks);
        if (hasFence)
            builder.Services.AddFence<ShopDb>(options => options.StoreAnswers = storesResponses);

        var app = builder.Build();

        // Unlike Kestrel, the test server neither completes the response nor disposes the request's services after an unhandled exception.
        app.UseExceptionHandler(new ExceptionHandlerOptions { ExceptionHandler = _ => Task.CompletedTask });
        if (hasInnerMiddleware)
        {
            app.UseIdempotency();
            app.Use(ConvertErrorsAsync);
        }

        app.MapControllers();
        app.MapPost("/unlocked/{id}", [Idempotent] (int id, HttpContext context) => RespondAsync(context));
        app.MapPost("/resumable/{id}", [Idempotent(Resumable = true)] (int id, HttpContext context) => RespondAsync(context));
        app.MapPost("/locked/{id}", [Idempotent, Locked("product:{id}")] (int id, HttpContext context) => RespondAsync(context));
        app.MapPost("/command/{id}", [Idempotent] async (int id, HttpContext context, ISender sender) =>
            Results.StatusCode(await sender.Send(new Command(id, () => RunAsync(context)), context.RequestAborted)));
        app.MapPost("/fenced-command/{id}", [Idempotent] async (int id, HttpContext context, IMessageLocks locks) =>
            Results.StatusCode(await locks.RunAsync(new FencedCommand(id), context.RequestServices, _ => RunAsync(context))));
        if (storesResponses)
            app.MapPost("/fenced/{id}", [Idempotent, Locked("product:{id}"), Fenced<ShopDb>] (int id, HttpContext context) => RespondAsync(context));
        await app.StartAsync();
        return new RetryApp(app, log);
    }

    /// <summary>Sends a request, and returns its status code, or null if it was aborted.</summary>
    public async Task<int?> SendAsync(string route, int id, Guid? key, RequestWork work)
    {
        var completed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var sending = _app.GetTestServer().SendAsync(context =>
        {
            context.Request.Method = HttpMethods.Post;
            context.Request.Path = $"/{route}/{id}";
            context.Request.Headers["Idempotency-Key"] = key?.ToString();
            context.Items[WorkKey] = work;
            context.Response.OnCompleted(() => Task.FromResult(completed.TrySetResult()));
        });

        // An aborted request returns before its pipeline has completed.
        await ((Task)sending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await completed.Task.WithTestTimeout();
        return sending.IsCompletedSuccessfully ? (await sending).Response.StatusCode : null;
    }

    /// <summary>Force-releases the lock of the only running idempotent request, and waits until that request is canceled.</summary>
    public async Task CancelAsync(HttpContext context)
    {
        var administration = Services.GetRequiredService<ILockAdministration>();
        var page = await administration.ListAsync();
        var keyLock = page.Locks.Single(held => held.Name.Value.StartsWith("idempotency:", StringComparison.Ordinal));
        await administration.ForceReleaseAsync(keyLock.Name);
        await Eventually.BecomesTrueAsync(() => context.RequestAborted.IsCancellationRequested, "the request is canceled");
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private static Task<int> RunAsync(HttpContext context) =>
        ((RequestWork)context.Items[WorkKey]!)(context, context.RequestServices.GetRequiredService<ShopDb>());

    private static async Task<IResult> RespondAsync(HttpContext context) => Results.StatusCode(await RunAsync(context));

    private static async Task ConvertErrorsAsync(HttpContext context, RequestDelegate next)
    {
        try
        {
            await next(context);
        }
        catch (IOException)
        {
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        }
    }

    [Locked("product:{Id}")]
    internal sealed record Command(int Id, Func<Task<int>> Work) : IRequest<int>;

    [Locked("product:{Id}"), Fenced<ShopDb>]
    internal sealed record FencedCommand(int Id);

    internal sealed class CommandHandler : IRequestHandler<Command, int>
    {
        public Task<int> Handle(Command request, CancellationToken cancellationToken) => request.Work();
    }

    // Other applications don't discover a nested controller.
    internal sealed class WorkController : ControllerBase
    {
        [HttpPost("controller/{id}"), Idempotent, Locked("product:{id}")]
        public async Task<IActionResult> Post(int id) => StatusCode(await RunAsync(HttpContext));

        [HttpPost("filtered/{id}"), Idempotent, ConflictOnError]
        public async Task<IActionResult> PostWithFilter(int id) => StatusCode(await RunAsync(HttpContext));
    }

    private sealed class ConflictOnErrorAttribute : ExceptionFilterAttribute
    {
        public override void OnException(ExceptionContext context) => context.Result = new ConflictResult();
    }

    private sealed class ControllerProvider : IApplicationFeatureProvider<ControllerFeature>
    {
        public void PopulateFeature(IEnumerable<ApplicationPart> parts, ControllerFeature feature) =>
            feature.Controllers.Add(typeof(WorkController).GetTypeInfo());
    }
}
