using System.Threading.Channels;

namespace RedisLocking.Benchmarks.Workers;

/// <summary>Implements the worker process, which handles requests sequentially until its input closes.</summary>
internal static class WorkerProgram
{
    /// <summary>The hidden first argument that makes this program a worker.</summary>
    public const string Verb = "--worker";

    public static async Task RunAsync(TextReader input, TextWriter output)
    {
        // The input closes when the parent process finishes or crashes, which cancels any running request.
        using var inputClosed = new CancellationTokenSource();
        var requests = Channel.CreateUnbounded<WorkerRequest>();
        var reading = ReadAsync(input, requests.Writer, inputClosed);

        await using var worker = new Worker();
        await foreach (var request in requests.Reader.ReadAllAsync())
        {
            var reply = await HandleAsync(worker, request, inputClosed.Token);
            await output.WriteLineAsync(WorkerLine.Write(reply));
            await output.FlushAsync();
        }

        await reading;
    }

    private static async Task ReadAsync(TextReader input, ChannelWriter<WorkerRequest> requests, CancellationTokenSource inputClosed)
    {
        // Reading console input blocks a thread even with the async methods, so use a dedicated thread.
        await Task.Factory.StartNew(
            () =>
            {
                while (input.ReadLine() is { } line)
                    requests.TryWrite(WorkerLine.Read<WorkerRequest>(line));
            },
            TaskCreationOptions.LongRunning);
        await inputClosed.CancelAsync();
        requests.Complete();
    }

    private static async Task<WorkerReply> HandleAsync(Worker worker, WorkerRequest request, CancellationToken inputClosed)
    {
        try
        {
            return await worker.HandleAsync(request, inputClosed);
        }
        catch (Exception failure)
        {
            return new FailedReply(failure.ToString());
        }
    }
}
