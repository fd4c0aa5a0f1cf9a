using System.Diagnostics;
using OpenTelemetry;
using RedisLocking.Server.Diagnostics;

namespace RedisLocking.Server.Telemetry;

/// <summary>Removes lease handles from spans before they are exported, because a handle gives access to its lease.</summary>
internal sealed class RedactingSpanProcessor : BaseProcessor<Activity>
{
    private static readonly string[] PathTags = ["url.path", "url.full", "http.target", "http.url"];

    public override void OnEnd(Activity data)
    {
        foreach (var tag in PathTags)
        {
            if (PathRedactor.TryRedact(data.GetTagItem(tag) as string) is { } path)
                data.SetTag(tag, path);
        }
    }
}
