using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace RedisLocking.AspNetCore.Tests.Responses;

/// <summary>Provides a handler for each way to write a response.</summary>
internal static class ResponseWriters
{
    private const int LargeLength = 300_000;

    public static readonly byte[] LargeBytes = [.. Enumerable.Range(0, LargeLength).Select(index => (byte)('a' + (index % 26)))];

    public static Dictionary<string, RequestDelegate> Handlers { get; } = new()
    {
        ["json"] = context => context.Response.WriteAsJsonAsync(new { name = "ann" }),
        ["text"] = context => Results.Text("some text").ExecuteAsync(context),
        ["bytes"] = context => Results.Bytes(LargeBytes).ExecuteAsync(context),
        ["small bytes"] = context => Results.Bytes(LargeBytes[..100]).ExecuteAsync(context),
        ["created"] = context => Results.Created("/there", new { name = "ann" }).ExecuteAsync(context),
        ["no content"] = context => Results.NoContent().ExecuteAsync(context),
        ["no content, started"] = context =>
        {
            context.Response.StatusCode = StatusCodes.Status204NoContent;
            return context.Response.StartAsync();
        },
        ["length of zero, flushed"] = async context =>
        {
            context.Response.ContentLength = 0;
            await context.Response.StartAsync();
            await context.Response.Body.FlushAsync();
        },
        ["length, one write to the stream"] = async context =>
        {
            context.Response.ContentLength = 9;
            await context.Response.Body.WriteAsync("some text"u8.ToArray());
            await context.Response.Body.FlushAsync();
        },
        ["length, two writes to the pipe"] = async context =>
        {
            context.Response.ContentLength = 9;
            await context.Response.BodyWriter.WriteAsync("some "u8.ToArray());
            await context.Response.BodyWriter.WriteAsync("text"u8.ToArray());
        },
        ["length, large, to the pipe"] = async context =>
        {
            context.Response.ContentLength = LargeLength;
            await context.Response.BodyWriter.WriteAsync(LargeBytes);
            await context.Response.BodyWriter.CompleteAsync();
        },
        ["length, large, one piece of the pipe"] = async context =>
        {
            context.Response.ContentLength = LargeLength;
            LargeBytes.CopyTo(context.Response.BodyWriter.GetMemory(LargeLength));
            context.Response.BodyWriter.Advance(LargeLength);
            await context.Response.BodyWriter.FlushAsync();
        },
        ["length, large, synchronously"] = context =>
        {
            context.Response.ContentLength = LargeLength;
            WriteSynchronously(context, LargeBytes);
            return Task.CompletedTask;
        },
        ["length, with BeginWrite"] = async context =>
        {
            context.Response.ContentLength = 9;
            await Task.Factory.FromAsync(context.Response.Body.BeginWrite, context.Response.Body.EndWrite, "some text"u8.ToArray(), 0, 9, state: null);
        },
        ["large, continued with BeginWrite"] = async context =>
        {
            await context.Response.Body.WriteAsync(LargeBytes);
            await Task.Factory.FromAsync(context.Response.Body.BeginWrite, context.Response.Body.EndWrite, "some text"u8.ToArray(), 0, 9, state: null);
        },
        ["large, continued synchronously"] = async context =>
        {
            await context.Response.Body.WriteAsync(LargeBytes);
            WriteSynchronously(context, "some text"u8);
        },
        ["small, synchronously"] = context =>
        {
            WriteSynchronously(context, "some text"u8);
            return Task.CompletedTask;
        },
        ["flushed without a length"] = async context =>
        {
            await context.Response.WriteAsync("some ");
            await context.Response.Body.FlushAsync();
            await context.Response.WriteAsync("text");
            await context.Response.Body.FlushAsync();
        },
        ["completed explicitly"] = async context =>
        {
            await context.Response.WriteAsync("some text");
            await context.Response.CompleteAsync();
        },
        ["file of known length"] = async context =>
        {
            var file = await CreateLargeFileAsync(context.Response);
            context.Response.ContentLength = LargeLength;
            await context.Response.SendFileAsync(file);
        },
        ["file of unknown length"] = async context =>
        {
            var file = await CreateLargeFileAsync(context.Response);
            await context.Response.SendFileAsync(file);
        },
    };

    private static void WriteSynchronously(HttpContext context, ReadOnlySpan<byte> bytes)
    {
        context.Features.GetRequiredFeature<IHttpBodyControlFeature>().AllowSynchronousIO = true;
        context.Response.Body.Write(bytes);
        context.Response.Body.Flush();
    }

    /// <summary>Writes <see cref="LargeBytes"/> to a temporary file that is deleted when the response completes, and returns its path.</summary>
    private static async Task<string> CreateLargeFileAsync(HttpResponse response)
    {
        var file = Path.GetTempFileName();
        await File.WriteAllBytesAsync(file, LargeBytes);
        response.OnCompleted(() =>
        {
            File.Delete(file);
            return Task.CompletedTask;
        });
        return file;
    }
}
