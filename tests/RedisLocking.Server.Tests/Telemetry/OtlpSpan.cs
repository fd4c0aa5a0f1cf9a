namespace RedisLocking.Server.Tests.Telemetry;

/// <summary>Represents an exported span. The field numbers are from OpenTelemetry's <c>trace.proto</c> and <c>common.proto</c>.</summary>
internal sealed record OtlpSpan(string Name, IReadOnlyDictionary<string, string> Attributes)
{
    private const int ResourceSpans = 1, ScopeSpans = 2, Spans = 2, SpanName = 5, SpanAttributes = 9, Key = 1, Value = 2;

    public string this[string attribute] => Attributes.TryGetValue(attribute, out var value) ? value : "";

    public static IEnumerable<OtlpSpan> ReadAll(byte[] request) =>
        from resource in ProtobufMessage.Read(request).Messages(ResourceSpans)
        from scope in resource.Messages(ScopeSpans)
        from span in scope.Messages(Spans)
        select new OtlpSpan(
            span.Text(SpanName),
            span.Messages(SpanAttributes)
                .ToDictionary(attribute => attribute.Text(Key), attribute => attribute.Messages(Value).Single().FirstValue, StringComparer.Ordinal));
}
