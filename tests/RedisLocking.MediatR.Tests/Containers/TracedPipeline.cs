using System.Runtime.CompilerServices;
using MediatR;
using MediatR.Pipeline;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.MediatR.Tests.Containers;

/// <summary>Records which steps of a pipeline ran, and whether they ran under a lock.</summary>
internal sealed class PipelineTrace
{
    private readonly LockLeaseAccessor _accessor = new();

    public List<(string Step, bool IsLocked)> Steps { get; } = [];

    public static async Task<List<(string Step, bool IsLocked)>> SendAsync(IServiceProvider services, object request)
    {
        var trace = services.GetRequiredService<PipelineTrace>();
        trace.Steps.Clear();
        await using var scope = services.CreateAsyncScope();
        var sender = scope.ServiceProvider.GetRequiredService<ISender>();
        var result = request is ExportRequest stream ? await sender.CreateStream(stream).SingleAsync() : await sender.Send(request);
        result.ShouldBe("done");
        return [.. trace.Steps];
    }

    public void Record(object step)
    {
        // The name of a generic type ends with its arity, as in Added`2.
        var name = step.GetType().Name.Split('`')[0];
        Steps.Add((name, _accessor.Lease is not null));
    }
}

internal sealed record PlainRequest : IRequest<string>;

[Locked("order:{Id}")]
internal sealed record OrderRequest(int Id) : IRequest<string>;

/// <summary>The only request that has a dedicated behavior class.</summary>
[Locked("invoice")]
internal sealed record InvoiceRequest : IRequest<string>;

[Locked("generic")]
internal sealed record GenericRequest<T>(T Value) : IRequest<string>;

[Locked("export")]
internal sealed record ExportRequest : IStreamRequest<string>;

internal sealed class TracedHandler(PipelineTrace trace) :
    IRequestHandler<PlainRequest, string>,
    IRequestHandler<OrderRequest, string>,
    IRequestHandler<InvoiceRequest, string>,
    IRequestHandler<GenericRequest<int>, string>,
    IStreamRequestHandler<ExportRequest, string>
{
    public Task<string> Handle(PlainRequest request, CancellationToken cancellationToken) => RunAsync();

    public Task<string> Handle(OrderRequest request, CancellationToken cancellationToken) => RunAsync();

    public Task<string> Handle(InvoiceRequest request, CancellationToken cancellationToken) => RunAsync();

    public Task<string> Handle(GenericRequest<int> request, CancellationToken cancellationToken) => RunAsync();

    public async IAsyncEnumerable<string> Handle(ExportRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        yield return await RunAsync();
    }

    private Task<string> RunAsync()
    {
        trace.Record(this);
        return Task.FromResult("done");
    }
}

internal abstract class TracedBehavior<TRequest, TResponse>(PipelineTrace trace) : IPipelineBehavior<TRequest, TResponse>
    where TRequest : notnull
{
    public Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken)
    {
        trace.Record(this);
        return next(cancellationToken);
    }
}

internal sealed class Added<TRequest, TResponse>(PipelineTrace trace) : TracedBehavior<TRequest, TResponse>(trace)
    where TRequest : notnull;

internal sealed class AddedIfMissing<TRequest, TResponse>(PipelineTrace trace) : TracedBehavior<TRequest, TResponse>(trace)
    where TRequest : notnull;

internal sealed class AddedInMediatR<TRequest, TResponse>(PipelineTrace trace) : TracedBehavior<TRequest, TResponse>(trace)
    where TRequest : notnull;

internal sealed class InsertedFirst<TRequest, TResponse>(PipelineTrace trace) : TracedBehavior<TRequest, TResponse>(trace)
    where TRequest : notnull;

internal sealed class AddedInContainer<TRequest, TResponse>(PipelineTrace trace) : TracedBehavior<TRequest, TResponse>(trace)
    where TRequest : notnull;

internal sealed class InvoiceBehavior(PipelineTrace trace) : TracedBehavior<InvoiceRequest, string>(trace);

internal sealed class StreamBehavior<TRequest, TResponse>(PipelineTrace trace) : IStreamPipelineBehavior<TRequest, TResponse>
    where TRequest : notnull
{
    public IAsyncEnumerable<TResponse> Handle(TRequest request, StreamHandlerDelegate<TResponse> next, CancellationToken cancellationToken)
    {
        trace.Record(this);
        return next();
    }
}

internal sealed class PostProcessor<TRequest, TResponse>(PipelineTrace trace) : IRequestPostProcessor<TRequest, TResponse>
    where TRequest : notnull
{
    public Task Process(TRequest request, TResponse response, CancellationToken cancellationToken)
    {
        trace.Record(this);
        return Task.CompletedTask;
    }
}
