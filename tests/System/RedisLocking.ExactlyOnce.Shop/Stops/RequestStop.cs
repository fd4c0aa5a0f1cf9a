namespace RedisLocking.ExactlyOnce.Shop;

/// <summary>
/// Blocks a request at the point that its header specifies. It creates a file there, and continues when the file is deleted. The test can therefore unblock
/// it while the process is paused, and the request then races with the notification that its lock is lost.
/// </summary>
public sealed class RequestStop
{
    public const string Header = "Stop-At";
    public const string FileName = "reached";

    private StopPoint? _point;

    public static Task ReadHeaderAsync(HttpContext context, RequestDelegate next)
    {
        if (context.Request.Headers.TryGetValue(Header, out var point))
            context.RequestServices.GetRequiredService<RequestStop>()._point = Enum.Parse<StopPoint>(point!);
        return next(context);
    }

    public async Task StopIfAtAsync(StopPoint point)
    {
        if (point != _point)
            return;

        _point = null;
        await File.WriteAllTextAsync(FileName, "");
        while (File.Exists(FileName))
            await Task.Delay(1);
    }
}
