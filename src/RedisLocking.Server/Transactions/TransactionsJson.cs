using System.Text.Json;
using System.Text.Json.Serialization;

namespace RedisLocking.Server.Transactions;

/// <summary>
/// Provides the JSON serialization metadata for transactions. The maximum depth allows 16 nested transactions, where the innermost one contains a
/// value that is 64 levels deep. Duplicate properties in a request are rejected.
/// </summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, AllowDuplicateProperties = false, NumberHandling = JsonNumberHandling.Strict, MaxDepth = 128)]
[JsonSerializable(typeof(TransactionBody))]
[JsonSerializable(typeof(TransactionAnswer))]
internal sealed partial class TransactionsJson : JsonSerializerContext;
